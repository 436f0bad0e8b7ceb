// A button that puts a text on the clipboard.
import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {reason} from "../format";
import {announce} from "./results";

const doneMs = 2000;

/** Browsers offer the Clipboard API only with HTTPS or on loopback. */
async function copy(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", fill);
  if (!isCopied) throw new Error("The browser does not let this page use the clipboard.");
}

export function Copy({label = "Copy", title, text}: {label?: string, title?: string, text: () => string | Promise<string>}): VNode {
  const [isDone, setDone] = useState(false);
  const run = async (): Promise<void> => {
    await copy(await text());
    setDone(true);
    setTimeout(() => setDone(false), doneMs);
  };
  return <button type="button" class={isDone ? "copied" : ""} title={title} onClick={() => run().catch(failure => announce(reason(failure), true))}>{label}</button>;
}
