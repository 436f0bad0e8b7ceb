import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {askLab, type Cluster} from "../api";
import {command, reason} from "../format";
import {reloadAll, useLoaded} from "../hooks";
import {Form} from "../parts/form";
import {Badge, Card, Lines, Notice, Page, Show} from "../parts/widgets";
import {site} from "../session";
import {Summary} from "./overview";

interface State {cluster: Cluster, lab: {now_ms: number, script: string, output: string, faults: string[]}}

const faultsShown = 12, fileName = "lab.lua";
/** A scenario without an expectation would be undecided. */
const ending = `heal()\neventually("60s", "the cluster recovers", ready)\n`;

function save(script: string): void {
  const href = URL.createObjectURL(new Blob([script, ending], {type: "application/octet-stream"}));
  Object.assign(document.createElement("a"), {href, download: fileName}).click();
  URL.revokeObjectURL(href);
}

/** Returns the line of each button, or false if it does not fit the selection. */
function linesFor(chosen: string[]): Record<string, string | false> {
  const names = chosen.map(one => JSON.stringify(one)), all = `{${names.join(", ")}}`, any = names.length > 0;
  return {
    "+100 ms": 'step "100ms"', "+1 s": 'step "1s"', "+10 s": 'step "10s"',
    "Crash": any && `crash ${all}`,
    "Pause": any && `pause ${all}`,
    "Cut off": any && `cut ${all}`,
    "Cut their link": names.length === 2 && `cut(${names.join(", ")})`,
    "Slow down": names.length === 1 && `slow(${names[0]}, "200ms")`,
    "Fill disk": any && `fill_disk ${all}`,
    "Heal": any ? `heal ${all}` : "heal()",
  };
}

export function Lab(): VNode {
  const state = useLoaded(() => askLab<State>(""));
  const [chosen, setChosen] = useState<string[]>([]), [call, setCall] = useState({busy: false, error: ""});
  const run = async (line: string): Promise<void> => {
    setCall({busy: true, error: ""});
    setChosen([]);
    setCall({busy: false, error: await askLab(line).then(() => "", reason)});
    reloadAll();
  };
  return <Page title="Lab" actions={state.data && <Badge tone="other">Seed {site.seed} · {(state.data.lab.now_ms / 1000).toFixed(3)} s</Badge>}>
    <p class="muted">Select nodes on the map, and choose a fault. Time passes only while a line runs.</p>
    <Show of={state}>{({cluster, lab}) => <>
      <div class="toolbar row">{Object.entries(linesFor(chosen)).map(([label, line]) =>
        <button disabled={!line || call.busy} title={line || ""} onClick={() => line && run(line)}>{label}</button>)}</div>
      {call.error && <Notice tone="bad">{call.error}</Notice>}
      {lab.faults.length > 0 && <div class="row">
        {lab.faults.slice(0, faultsShown).map(one => <Badge tone="warn">{one}</Badge>)}{lab.faults.length > faultsShown && `and ${lab.faults.length - faultsShown} more`}
      </div>}
      <Summary cluster={cluster} chosen={chosen} choose={node => setChosen(all => all.includes(node) ? all.filter(one => one !== node) : [...all, node])}/>
      <div class="columns">
        <Card title="Shell">
          <Form form="lab.run" label="Run" fields={{line: {label: "A line of Lua", hint: "help()"}}} run={({line}) => askLab(line)}/>
          {lab.output && <Lines of={lab.output}/>}
        </Card>
        <Card title="Scenario" actions={<button onClick={() => save(lab.script)}>Save as a scenario</button>}>
          <Lines of={lab.script.replaceAll("\nlook()", "")}/><Lines of={command("run", "FILE", fileName, "--seed", site.seed ?? "")}/>
        </Card>
      </div>
    </>}</Show>
  </Page>;
}
