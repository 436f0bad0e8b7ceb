// The place where files are dropped, and the progress of their uploads.
import type {VNode} from "preact";
import {useRef, useState} from "preact/hooks";
import {bytes, reason} from "../format";
import {useLoaded} from "../hooks";
import {resume, upload, uploadEntry, uploads} from "../uploads";
import {Card, Meter, Notice, Table, Text} from "./widgets";

const shownMax = 20;

export function DropZone({bucket, prefix}: {bucket: string, prefix: string}): VNode {
  const [error, setError] = useState(""), picker = useRef<HTMLInputElement>(null);
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    for (const item of event.dataTransfer?.items ?? []) {
      const entry = item.webkitGetAsEntry(), file = item.getAsFile();
      if (entry) uploadEntry(bucket, prefix, entry).catch(failure => setError(`Not all of ${entry.name} could be read: ${reason(failure)}`));
      else if (file) upload(bucket, prefix + file.name, file);
    }
  };
  const pick = (input: HTMLInputElement): void => {
    for (const file of input.files ?? []) upload(bucket, prefix + file.name, file);
    input.value = "";
  };
  return <div class="drop row" onDragOver={event => event.preventDefault()} onDrop={drop}>
    <span class="muted">Drop files or folders here, or</span>
    <button class="filled accent" onClick={() => picker.current?.click()}>Upload files</button>
    <input ref={picker} type="file" multiple hidden onChange={event => pick(event.currentTarget)}/>
    {error && <Notice tone="bad"><Text of={error}/></Notice>}
  </div>;
}

export function Transfers(): VNode | null {
  useLoaded(async () => uploads, 300);
  const open = uploads.filter(one => one.state !== "done"), blocked = open.filter(one => one.state === "exists");
  const isBusy = open.some(one => one.state === "running");
  if (uploads.length === 0) return null;
  return <Card title={`Uploaded ${uploads.length - open.length} of ${uploads.length}`} actions={<>
    {blocked.length > 1 && <button onClick={() => blocked.forEach(resume)}>Replace all {blocked.length}</button>}
    {!isBusy && <button onClick={() => { uploads.length = 0; }}>Dismiss</button>}
  </>}>
    {open.length > 0 && <Table rows={open.slice(0, shownMax)} id={one => uploads.indexOf(one)} columns={{
      "File": one => <Text of={one.key}/>,
      "Size": one => bytes(one.file.size),
      "Progress": one => one.state === "exists" ? "An object has this name." : one.error ? <Text of={one.error}/> : <Meter value={one.sent / one.file.size}/>,
      "": one => one.state === "exists" || one.state === "failed" ? <button onClick={() => resume(one)}>{one.error ? "Retry" : "Replace"}</button>
        : <button onClick={() => one.stop.abort()}>Cancel</button>,
    }}/>}
  </Card>;
}
