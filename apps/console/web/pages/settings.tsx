// The cluster's settings.
import type {VNode} from "preact";
import {useState} from "preact/hooks";
import {changeSettings, knownKeys, readSettings, settingsCommand, troublesIn, valuesOf, type KnownKeys, type Setting} from "../cluster_settings";
import {link, moment} from "../format";
import {useLoaded, useOnce} from "../hooks";
import {Action} from "../parts/action";
import type {Field} from "../parts/field";
import {Badge, Card, Notice, Page, Show, Table, Text} from "../parts/widgets";
import type {Fields} from "../signing";

const hiddenPath = /\/\.\.\.["']/;

const valueField = (help = "It is TOML. Anything else counts as text."): Field => ({label: "Value", help, clean: text => {
  if (hiddenPath.test(text)) throw new Error("The path of the URL is hidden, because it may hold a token. Type the whole URL.");
  return text;
}});

function originOf({origin, time_ms}: Setting): string {
  return origin ? origin.replace(/^file:/, "the file or variables of ") + (time_ms > 0 ? `, ${moment(time_ms)}` : "") : "default";
}

function Changes({of: {key, origin, is_disputed}, known}: {of: Setting, known: KnownKeys}): VNode {
  if (origin === "dunlin admin balance set") return <a href={link("balance")}>Balancing</a>;
  const read = async (): Promise<Fields> => ({value: (await valuesOf([key]))[0]}), about = known[key];
  const setting = {read, command: ({value}: Fields) => settingsCommand({[key]: value}), run: ({value}: Fields) => changeSettings({[key]: value})};
  return <div class="row">
    {is_disputed && <Action form="setting.settle" label="Use on all nodes" title={`Use the cluster's value of ${key} on all nodes`} {...setting}
      run={async ({value}) => changeSettings({[key]: valueField().clean?.(value, {}) ?? value})}><p>The nodes that have kept another value give it up.</p></Action>}
    <Action form="setting.edit" label="Edit" title={`Change ${key} on all nodes`} fields={{value: valueField(about?.values ? `It takes ${about.values}.` : undefined)}} {...setting}/>
    {origin && <Action form="setting.reset" label="Reset" danger title={`Reset ${key} on all nodes`} read={read} command={() => settingsCommand({[key]: ""})}
      run={() => changeSettings({[key]: ""})}>
      {({value}) => <>
        <p><Text of={`Its value ${value} is lost. ${about?.default ? `The default is ${about.default}.` : "It is then unset."}`}/></p>
        {key === "backup.to" && <Notice tone="warn">The cluster then takes no more backups by itself.</Notice>}
      </>}
    </Action>}
  </div>;
}

async function conflictOf({key}: Fields): Promise<string | undefined> {
  const other = (await readSettings()).settings.find(one => one.value && (`${key}.`.startsWith(`${one.key}.`) || one.key.startsWith(`${key}.`)));
  return other && `The setting ${other.key} exists already. Edit it instead.`;
}

export function Settings(): VNode {
  const [search, setSearch] = useState(""), [showsDefaults, setShowsDefaults] = useState(false), known = useOnce(knownKeys).data ?? {};
  const fields = {key: {label: "Key", hint: "audit.requests", suggestions: async () => Object.keys(await knownKeys())},
    value: valueField('It is TOML, or else counts as text. Give a table of a list whole, such as target.NAME with {url = "…", secret_file = "…"}.')};
  return <Page title="Cluster settings" actions={<Action form="setting.add" label="Add setting" title="Add a setting on all nodes" primary fields={fields} conflict={conflictOf}
    command={({key, value}) => key && value && settingsCommand({[key]: value})} run={({key, value}) => changeSettings({[key]: value})}/>}>
    <Show of={useLoaded(readSettings, 10_000)}>{report => {
      const defaults = Object.keys(known).filter(key => !report.settings.some(one => one.key === key))
        .map((key): Setting => ({key, value: known[key]?.default ?? "", origin: "", time_ms: 0, is_disputed: false, notes: []}));
      const rows = [...report.settings, ...showsDefaults || search ? defaults : []].filter(one => one.key.includes(search)).sort((a, b) => a.key.localeCompare(b.key));
      return <>
        {troublesIn(report).map(one => <Notice tone="warn"><Text of={one}/></Notice>)}
        <Card>
          <header>
            <input type="search" aria-label="Key contains" placeholder="Key contains…" onInput={event => setSearch(event.currentTarget.value.trim().toLowerCase())}/>
            <label class="check"><input type="checkbox" name="defaults" onInput={event => setShowsDefaults(event.currentTarget.checked)}/>Also show the defaults</label>
          </header>
          <Table rows={rows} id={one => one.key} empty={search ? "No key contains that." : "All settings have their defaults."} columns={{
            "Key": one => <><code>{one.key}</code> {one.is_disputed && <Badge tone="warn">disputed</Badge>}</>,
            "Value": one => <>{one.value ? <code><Text of={one.value}/></code> : one.origin ? "unset" : "–"}{one.notes.map(note => <p><small><Text of={note}/></small></p>)}</>,
            "Origin": one => <small><Text of={originOf(one)}/></small>,
            "": one => <Changes of={one} known={known}/>,
          }}/>
        </Card>
      </>;
    }}</Show>
  </Page>;
}
