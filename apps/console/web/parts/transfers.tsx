// The choice of files, and the progress of their uploads.
import type {VNode} from "preact";
import {useEffect, useRef, useState} from "preact/hooks";
import {bytes, count, reason} from "../format";
import {useLoaded} from "../hooks";
import {resume, upload, uploadEntry, uploads, type Upload} from "../uploads";
import {Card, Meter, Notice, Table, Text} from "./widgets";

const shownMax = 20;

// The browser would otherwise open a file that is dropped beside its target.
for (const name of ["dragover", "drop"] as const)
  addEventListener(name, event => { if (event.dataTransfer?.types.includes("Files")) event.preventDefault(); });

function Picker({label, isFolder, take}: {label: string, isFolder?: boolean, take: (file: File) => void}): VNode {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => { if (input.current) input.current.webkitdirectory = !!isFolder; }, []);
  return <>
    <button class={isFolder ? "" : "filled accent"} onClick={() => input.current?.click()}>{label}</button>
    <input ref={input} type="file" multiple hidden onChange={({currentTarget}) => {
      [...currentTarget.files ?? []].forEach(take);
      currentTarget.value = "";
    }}/>
  </>;
}

/** It takes the files that are dropped anywhere on the page. */
export function DropZone({bucket, prefix}: {bucket: string, prefix: string}): VNode {
  const [error, setError] = useState(""), take = (file: File): void => upload(bucket, prefix + (file.webkitRelativePath || file.name), file);
  useEffect(() => {
    const drop = (event: DragEvent): void => {
      if (document.querySelector("dialog")) return;
      for (const item of event.dataTransfer?.items ?? []) {
        const entry = item.webkitGetAsEntry(), file = item.getAsFile();
        if (entry) uploadEntry(bucket, prefix, entry).catch(failure => setError(`Not all of ${entry.name} could be read: ${reason(failure)}`));
        else if (file) take(file);
      }
    };
    addEventListener("drop", drop);
    return () => removeEventListener("drop", drop);
  }, []);
  return <div class="drop row">
    <span class="muted">Drop files or folders on this page, or</span>
    <Picker label="Upload files" take={take}/><Picker label="Upload a folder" isFolder take={take}/>
    {error && <Notice tone="bad"><Text of={error}/></Notice>}
  </div>;
}

export function Transfers(): VNode | null {
  useLoaded(async () => uploads, 300);
  const among = (...states: Upload["state"][]): Upload[] => uploads.filter(one => states.includes(one.state));
  const blocked = among("exists"), failed = among("failed"), busy = among("running", "waiting"), open = [...failed, ...blocked, ...busy];
  if (uploads.length === 0) return null;
  return <Card title={`Uploaded ${count(uploads.length - open.length)} of ${count(uploads.length)}`} actions={<>
    {failed.length > 1 && <button onClick={() => failed.forEach(one => resume(one, "failed"))}>Retry all {failed.length}</button>}
    {blocked.length > 1 && <button onClick={() => blocked.forEach(one => resume(one, "exists"))}>Replace all {blocked.length}</button>}
    {busy.length > 1 && <button onClick={() => busy.forEach(one => one.stop.abort())}>Cancel all</button>}
    {busy.length === 0 && <button onClick={() => { uploads.length = 0; }}>Dismiss</button>}
  </>}>
    {open.length > 0 && <Table rows={open.slice(0, shownMax)} id={one => uploads.indexOf(one)} columns={{
      "File": one => <Text of={`${one.bucket}/${one.key}`}/>,
      "Size": one => bytes(one.file.size),
      "Progress": one => busy.includes(one) ? <Meter value={one.sent / one.file.size}/> : <Text of={one.error}/>,
      "": one => one.state === "exists" ? <button onClick={() => resume(one, "exists")}>Replace</button>
        : one.state === "failed" ? <button onClick={() => resume(one, "failed")}>Retry</button> : <button onClick={() => one.stop.abort()}>Cancel</button>,
    }}/>}
    {open.length > shownMax && <small>and {count(open.length - shownMax)} more</small>}
  </Card>;
}
