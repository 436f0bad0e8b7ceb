// Says what an action has done.
import type {VNode} from "preact";
import {useEffect, useState} from "preact/hooks";
import {visible} from "../format";

interface Result {text: string, hasFailed: boolean}

const shownMs = 10_000;
let show: (result: Result) => void;

export const announce = (text: string, hasFailed = false): void => show({text, hasFailed});

export function Results(): VNode {
  const [result, setResult] = useState<Result>({text: "", hasFailed: false});
  show = setResult;
  useEffect(() => {
    const timer = result.text && setTimeout(() => announce(""), shownMs);
    return () => clearTimeout(timer);
  }, [result]);
  return <div class="results" role="status">{result.text && <p class={result.hasFailed ? "bad" : "ok"}>{visible(result.text)}</p>}</div>;
}
