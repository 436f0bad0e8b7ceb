// How busy the cluster has been in the last hour.
import type {VNode} from "preact";
import type {Report} from "../api";
import {bytes, count, duration} from "../format";
import {percentile, rate, stepsOf, type Counted, type History} from "../history";
import {Chart, type Line} from "./chart";
import type {Tone} from "./widgets";

const perSecond = (value: number): string => `${value < 10 ? Number(value.toFixed(1)) : count(value)}/s`;

export function Traffic({reports}: {reports: Report<History>[]}): VNode {
  const all = reports.flatMap(one => one.body && !one.error ? [one.body] : []), lacking = reports.filter(one => one.error).map(one => one.node);
  const {stepMs, steps} = stepsOf(all), bounds = all.find(one => one.bounds_ms.length > 0)?.bounds_ms ?? [];
  const rates = (name: Counted, label: string, tone: Tone): Line => ({label, tone, values: steps.map(one => rate(one, name))});
  const times = (part: number, label: string, tone: Tone): Line => ({label, tone, values: steps.map(one => percentile(one, bounds, part))});
  return <>
    <div class="charts">
      <Chart title="Requests" stepMs={stepMs} show={perSecond} least={2}
        lines={[rates("s3", "S3", "accent"), rates("nfs", "NFS", "other"), rates("errors", "Errors", "bad")]}/>
      <Chart title="S3 throughput" stepMs={stepMs} show={value => `${bytes(Math.round(value)).replace(".0", "")}/s`} least={2048} base={1024}
        lines={[rates("received", "In", "accent"), rates("sent", "Out", "other")]}/>
      <Chart title="S3 response time" stepMs={stepMs} show={duration} least={10} lines={[times(0.5, "Median", "accent"), times(0.99, "99th percentile", "other")]}/>
    </div>
    {lacking.length > 0 && <small>The charts lack the history of {lacking.join(", ")}.</small>}
  </>;
}
