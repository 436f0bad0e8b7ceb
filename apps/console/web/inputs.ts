// Turns what people type into values that work, or throws a sentence that says why it cannot. Pure.

export const listOfWords = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

/** "1.000" is refused, because it may mean a thousand. */
export function wholeNumber(text: string, least: number, most: number): string {
  const number = /^\d+(\.00?)?$/.test(text) ? Number(text) : NaN;
  if (!(number >= least && number <= most)) throw new Error(`Give a whole number from ${least} to ${most}.`);
  return String(number);
}

export function bytesIn(text: string): number {
  const [, amount, letter = "", binary] = /^(\d+(?:\.\d+)?) *(?:([kmgtp])(i)?)?b$/i.exec(text === "0" ? "0 B" : text) ?? [];
  const size = Math.round(Number(amount) * (binary ? 1024 : 1000) ** (letter ? "kmgtp".indexOf(letter.toLowerCase()) + 1 : 0));
  if (!Number.isSafeInteger(size)) throw new Error("Give a size below 8 PiB with its unit, such as 500 MiB or 1.5 TiB.");
  return size;
}

/** Returns the size in the largest unit that keeps it exact. */
export function exactSize(size: number): string {
  const power = size > 0 ? [5, 4, 3, 2, 1].find(one => size % 1024 ** one === 0) : undefined;
  return power ? `${size / 1024 ** power} ${"KMGTP"[power - 1]}iB` : `${size} B`;
}

/** Returns the folder's prefix, which is empty for the whole bucket. */
export function folderPrefix(text: string): string {
  const path = text.replace(/^s3:\/\/[^/]*/, "").replace(/^\.?\/+/, "").replace(/(^|\/)\*+$/, "").replace(/\/+$/, "");
  return path && `${path}/`;
}

/** It corrects nothing, because a shorter text would make a rule apply to more keys. */
export function partOfKey(text: string): string {
  if (text.includes("*")) throw new Error("A star is no wildcard here. Write only the text, such as logs/ or .jpg.");
  if (text.startsWith("/")) throw new Error("Write it without the first slash, as keys are written.");
  return text;
}

/** Returns a path below the top of a file bucket, without outer slashes. */
export function directoryPath(text: string): string {
  const names = text.split("/").filter(one => one && one !== ".");
  if (names.includes("..")) throw new Error("Give the path from the top of the bucket, without two dots.");
  return names.join("/") || "/";
}

/** Returns the origin as a browser would send it. It may have a wildcard. */
export function origin(text: string): string {
  if (text.startsWith("*")) return text.toLowerCase().replace(/\/$/, "");
  const star = "any-name", url = text.includes("://") ? URL.parse(text.replace(/:\*\/?$/, "").replace("*", star)) : null;
  if (!url?.host || !["", "/"].includes(url.pathname) || url.search || url.hash || url.username)
    throw new Error(`${text} is no origin. Give a scheme and a host, and no path, such as https://app.example.com.`);
  return `${url.protocol}//${text.includes("*") ? url.host.replace(star, "*") : url.host}${/:\*\/?$/.test(text) ? ":*" : ""}`;
}

/** Refuses an IPv4 network whose address names one machine in it, because its writer may mean that machine alone. */
export function networks(text: string): string {
  for (const one of listOfWords(text)) {
    const parts = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\/(\d+)$/.exec(one)?.slice(1).map(Number) ?? [], bits = parts.pop() ?? 0;
    const first = parts.map((part, at) => part - part % 2 ** Math.max(0, Math.min(8, 8 * (at + 1) - bits)));
    if (first.some((part, at) => part !== parts[at])) throw new Error(`${one} means all of ${first.join(".")}/${bits}. Write that, or the address alone.`);
  }
  return listOfWords(text).join(", ");
}

export function protection(text: string): string {
  if (!/^[1-9]\d?( *\+ *[1-9]\d?)?$/.test(text)) throw new Error("Give a number of copies, such as 3, or the data and parity fragments of a code, such as 4+2.");
  return text.replaceAll(" ", "");
}

export function unixIds(text: string): string {
  const ids = /^(\d+) *: *(\d+)$/.exec(text)?.slice(1).map(Number);
  if (!ids || ids.some(one => one >= 2 ** 32 - 1)) throw new Error("Give a user id and a group id below 4294967295, such as 1500:1600.");
  return ids.join(":");
}

export function unixMode(text: string): string {
  if (!/^[0-7]{3,4}$/.test(text) || !parseInt(text, 8)) throw new Error("Give an octal mode above 0, such as 640.");
  return text.padStart(4, "0");
}
