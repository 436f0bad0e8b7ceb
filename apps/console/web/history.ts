// Adds up the histories of the nodes. Pure.
import {sum} from "./format";

export type Counted = "s3" | "nfs" | "errors" | "received" | "sent";
/** It ended `age_ms` ago. `answers` counts the S3 requests up to each of `bounds_ms`, and then the slower ones. */
type Interval = Record<Counted | "age_ms" | "span_ms", number> & {answers: number[]};
export interface History {intervals: Interval[], bounds_ms: number[], growth?: {bytes_per_day: number, span_ms: number}}
/** For each node, its intervals in one step of a chart. */
type Step = Interval[][];

const intervalMs = 10_000, spanMinMs = 300_000, spanMaxMs = 3_600_000, stepsMax = 120;

/** Divides the time that the histories cover into steps, the oldest first. Each node's newest interval falls into the last step. */
export function stepsOf(all: History[]): {stepMs: number, steps: Step[]} {
  const spanMs = Math.min(spanMaxMs, Math.max(spanMinMs, ...all.map(one => one.intervals[0]?.age_ms ?? 0)));
  const stepMs = intervalMs * Math.ceil(spanMs / stepsMax / intervalMs);
  const steps = Array.from({length: Math.floor(spanMs / stepMs) + 1}, (): Step => all.map(() => []));
  all.forEach(({intervals}, node) => {
    const slotOf = (one: Interval): number => Math.round((one.age_ms - intervals[intervals.length - 1].age_ms) / intervalMs);
    intervals.forEach((one, at) => {
      // A timer that fires late must not leave a step empty.
      const last = Math.max(slotOf(one), at > 0 ? slotOf(intervals[at - 1]) - 1 : 0);
      for (let slot = slotOf(one); slot <= last; slot++) {
        const step = steps[Math.floor(slot * intervalMs / stepMs)]?.[node];
        if (step && !step.includes(one)) step.push(one);
      }
    });
  });
  return {stepMs, steps: steps.reverse()};
}

/** Returns the sum of the nodes' rates per second. */
export function rate(step: Step, name: Counted): number | null {
  const heard = step.filter(one => one.length > 0);
  return heard.length === 0 ? null : sum(heard.map(all => 1000 * sum(all.map(one => one[name])) / Math.max(1, sum(all.map(one => one.span_ms)))));
}

/** Estimates the time within which that part of the requests was answered. It interpolates between two bounds. */
export function percentile(step: Step, bounds: number[], part: number): number | null {
  const counts = [...bounds, 0].map((_, at) => sum(step.flat().map(one => one.answers[at] ?? 0)));
  let rank = part * sum(counts);
  if (rank === 0) return null;
  for (const [at, bound] of bounds.entries()) {
    const lower = bounds[at - 1] ?? 0;
    if (rank <= counts[at]) return lower + (bound - lower) * rank / counts[at];
    rank -= counts[at];
  }
  return bounds.at(-1) ?? null;
}
