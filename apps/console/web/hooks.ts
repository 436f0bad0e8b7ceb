// Loading and polling.
import {useEffect, useState} from "preact/hooks";
import {reason} from "./format";

/** After a failure, `data` is what the last success brought, at the time `at`. */
export interface Loaded<T> {data?: T, error?: string, at?: number}
/** The values in the URL. A page starts anew when they change. */
export type Place = Partial<Record<string, string>>;

export const reloadAll = (): void => void dispatchEvent(new Event("reload"));

/** The forms that are at work. */
export const work = {running: 0};

export function useOnce<T>(load: () => Promise<T>): Loaded<T> {
  const [state, setState] = useState<Loaded<T>>({});
  useEffect(() => void load().then(data => setState({data}), failure => setState({error: reason(failure)})), []);
  return state;
}

/** Loads at once, after each action, and `everyMs` after each answer while the tab is visible. */
export function useLoaded<T>(load: () => Promise<T>, everyMs?: number): Loaded<T> {
  const [state, setState] = useState<Loaded<T>>({});
  useEffect(() => {
    let timer = 0, turn = 0;
    const run = async (): Promise<void> => {
      const own = ++turn;
      clearTimeout(timer);
      if (everyMs && document.hidden) return;
      const next = await load().then(data => ({data, error: "", at: Date.now()}), failure => ({error: reason(failure)}));
      if (own !== turn) return;
      setState(before => ({...before, ...next}));
      if (everyMs) timer = window.setTimeout(run, everyMs);
    };
    const end = new AbortController();
    addEventListener("reload", run, {signal: end.signal});
    if (everyMs) addEventListener("visibilitychange", run, {signal: end.signal});
    void run();
    return () => { turn++; clearTimeout(timer); end.abort(); };
  }, []);
  return state;
}
