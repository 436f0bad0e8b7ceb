// A row of fields whose values become part of the page's URL. It changes nothing else.
import type {VNode} from "preact";
import {link} from "../format";
import {reloadAll, type Place} from "../hooks";

export interface Filter {label: string, type?: "checkbox" | "date" | "datetime-local"}

export function Filters({page, place, fields}: {page: string, place: Place, fields: Record<string, Filter>}): VNode {
  // eslint-disable-next-line no-restricted-syntax
  return <form class="row filters" role="search" onSubmit={event => {
    event.preventDefault();
    location.hash = link(page, Object.fromEntries([...new FormData(event.currentTarget)].map(([name, value]) => [name, String(value).trim()]).filter(one => one[1])));
    reloadAll();
  }}>
    {Object.entries(fields).map(([name, {label, type}]) =>
      type === "checkbox" ? <label class="check"><input type="checkbox" name={name} defaultChecked={Boolean(place[name])}/>{label}</label>
        : type ? <label class="beside">{label}<input type={type} name={name} defaultValue={place[name]}/></label>
          : <input type="search" name={name} aria-label={label} placeholder={label} defaultValue={place[name]}/>)}
    <button>Search</button>
  </form>;
}
