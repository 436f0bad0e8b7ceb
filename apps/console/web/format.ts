// Numbers, times and names for people. Pure.

export const sum = (all: number[]): number => all.reduce((total, one) => total + one, 0);
export const count = (number: number): string => Math.round(number).toLocaleString("en");
export const plural = (number: number, noun: string, nouns = `${noun}s`): string => `${count(number)} ${Math.round(number) === 1 ? noun : nouns}`;
export const percent = (part: number): string => `${Math.round(100 * part)} %`;
export const when = (iso: string): string => Date.parse(iso) > 0 ? new Date(iso).toLocaleString("sv") : "–";
export const moment = (ms: number): string => when(new Date(ms).toISOString());

export function bytes(number: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(number, 1)) / 10), 5);
  return power === 0 ? `${number} B` : `${(number / 1024 ** power).toFixed(1)} ${"KMGTP"[power - 1]}iB`;
}

export function duration(ms: number): string {
  if (ms < 1000) return `${ms.toFixed(ms > 0 && ms < 10 ? 1 : 0)} ms`;
  if (ms < 120_000) return `${Number((ms / 1000).toFixed(ms < 10_000 ? 1 : 0))} s`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : ms < 172_800_000 ? `${count(ms / 3_600_000)} h` : plural(ms / 86_400_000, "day");
}

/** Control and direction characters become escapes, so that one name cannot pose as another. */
export const visible = (text: string): string => text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, one => `\\u{${one.codePointAt(0)?.toString(16)}}`);

/** Returns a command line that is safe to paste into a POSIX shell. */
export const command = (...words: (string | number)[]): string =>
  ["dunlin", ...words].map(String).map(word => /^[\w+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`).join(" ");

export const link = (page: string, values?: Record<string, string>): string => `#${page}${values ? `?${new URLSearchParams(values)}` : ""}`;
export const reason = (failure: unknown): string => failure instanceof Error ? failure.message : String(failure);
