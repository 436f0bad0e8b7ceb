// The rates of requests since the page was opened.
import type {VNode} from "preact";
import {useRef} from "preact/hooks";
import {current, getAll} from "../api";
import {count} from "../format";
import {useLoaded} from "../hooks";
import {Badge, Card, Show} from "./widgets";

const series = [["s3", "S3", "accent"], ["nfs", "NFS", "other"], ["errors", "Server errors", "bad"]] as const;
const samplesMax = 60;
type Rates = Record<typeof series[number][0], number>;
type Totals = Rates & {clock_ms: number};

export function Traffic(): VNode {
  const kept = useRef({totals: new Map<string, Totals>(), samples: [] as Rates[]}).current;
  const loaded = useLoaded(async () => {
    const rates = {s3: 0, nfs: 0, errors: 0}, isFirst = kept.totals.size === 0;
    for (const now of current(await getAll<Totals>("/traffic"))) {
      const before = kept.totals.get(now.node) ?? now;
      for (const [name] of series) rates[name] += 1000 * Math.max(now[name] - before[name], 0) / Math.max(now.clock_ms - before.clock_ms, 1);
      kept.totals.set(now.node, now);
    }
    if (!isFirst) kept.samples = [...kept.samples, rates].slice(-samplesMax);
    return kept.samples;
  }, 2000);
  const last = kept.samples.at(-1), peak = Math.max(0, ...kept.samples.flatMap(one => Object.values(one)));
  return <Card title="Requests per second" actions={series.map(([name, label, tone]) => <Badge tone={tone}>{label} {last ? count(last[name]) : "–"}</Badge>)}>
    <Show of={loaded}>{samples => <>
      <svg class="chart" viewBox={`0 -5 ${Math.max(samples.length - 1, 1)} 106`} preserveAspectRatio="none" aria-hidden>
        {series.toReversed().map(([name, , tone]) =>
          <polyline class={tone} points={samples.map((one, at) => `${at},${100 - 100 * one[name] / (peak || 1)}`).join(" ")}/>)}
      </svg>
      <small>{last ? `The peak of the last ${2 * samples.length} s is ${count(peak)}.` : "The first rates follow in a moment."}</small>
    </>}</Show>
  </Card>;
}
