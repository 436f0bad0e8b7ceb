// A line chart over time, with axes.
import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {Card, type Tone} from "./widgets";

/** The values are evenly spaced, and the last one is the newest. `null` leaves a gap. */
export interface Line {label: string, tone: Tone, values: (number | null)[]}
interface ChartProps {
  title: string, lines: Line[], stepMs: number, show: (value: number) => string,
  /** The top of the axis is at least this value. */
  least: number,
  /** 1024 for bytes. */
  base?: number,
}

const clock = (agoMs: number): string => new Date(Date.now() - agoMs).toLocaleTimeString("sv", {timeStyle: "short"});

/** Returns a round number above the peak whose half is round too. */
function topOf(peak: number, base: number): number {
  const unit = base ** Math.floor(Math.log(peak) / Math.log(base)), decade = 10 ** Math.floor(Math.log10(peak / unit));
  return unit * Math.min(base, decade * ([1, 2, 4, 6, 8].find(one => one * decade * unit >= peak) ?? 10));
}

/** A value between two gaps becomes a dot. */
const pathOf = (values: Line["values"], top: number): string =>
  values.map((one, at) => one === null ? "" : `${values[at - 1] === null || at === 0 ? "M" : "L"}${at},${(100 - 100 * one / top).toFixed(1)}h0`).join("");

export function Chart({title, lines, stepMs, show, least, base = 1000}: ChartProps): VNode {
  const [pointed, setPointed] = useState<number>(), last = lines[0].values.length - 1, shown = Math.min(pointed ?? last, last);
  const top = topOf(Math.max(least, ...lines.flatMap(one => one.values.map(Number))), base);
  const point = (event: PointerEvent): void => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    setPointed(Math.max(0, Math.round(last * (event.clientX - box.left) / box.width)));
  };
  return <Card title={title} actions={<small>{pointed === undefined ? "now" : clock((last - shown) * stepMs)}</small>}>
    <div class="chart">
      <div class="values">{[top, top / 2, 0].map(one => <small>{show(one)}</small>)}</div>
      <svg viewBox={`0 0 ${last} 100`} preserveAspectRatio="none" role="img" aria-label={title} onPointerMove={point} onPointerLeave={() => setPointed(undefined)}>
        <path class="grid" d={`M0,0H${last}M0,50H${last}M0,100H${last}${pointed === undefined ? "" : `M${shown},0V100`}`}/>
        {lines.toReversed().map(one => <path class={one.tone} d={pathOf(one.values, top)}/>)}
      </svg>
      <div class="times">{[1, 0.5, 0].map(part => <small>{clock(part * last * stepMs)}</small>)}</div>
    </div>
    <div class="row legend">{lines.map(({label, tone, values}) => <span class={tone}>{label} <b>{values[shown] === null ? "–" : show(values[shown])}</b></span>)}</div>
  </Card>;
}
