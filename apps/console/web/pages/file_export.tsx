// Who may mount a file bucket and where, who owns its uploads, and its class.
import type {VNode} from "preact";
import {asCommand, describe, giveOrder, mayOrder, rulesOf, type Export, type ExportRule, type FileLimits, type FileView, type Ids} from "../file_orders";
import {plural} from "../format";
import {listOfWords, networks, unixIds, unixMode} from "../inputs";
import {Action} from "../parts/action";
import {classChoices, classPlan, protectionOf, standardClass} from "../parts/class_change";
import {Copy} from "../parts/copy";
import type {Field} from "../parts/field";
import {Card, Lines, Notice, Table, Text} from "../parts/widgets";
import type {Fields} from "../signing";

const flavors = ["sys", "krb5", "krb5i", "krb5p"];
const idsText = (ids?: Ids | null): string => ids ? `${ids.uid}:${ids.gid}` : "";
const modeText = (mode: number): string => mode.toString(8).padStart(4, "0");

const idsOf = (text: string): Ids | undefined => text ? {uid: Number(text.split(":")[0]), gid: Number(text.split(":")[1])} : undefined;

const valuesOf = ({clients, read_only, trust_root, security, needs_tls, users}: ExportRule): Fields => ({
  clients: clients.join(", "), access: read_only ? "read" : "write", users: users?.squash_all ? "all" : trust_root ? "none" : "root",
  anonymous: idsText(users?.anonymous), groups: users?.look_up_groups ? "yes" : "", security: security.join(", "), tls: needs_tls ? "yes" : "",
  ports: users?.high_ports ? "yes" : "",
});

function ruleOf({clients, access, users, anonymous, groups, security, tls, ports}: Fields): ExportRule {
  if (listOfWords(clients).length === 0) throw new Error("Name at least one network.");
  return {
    clients: listOfWords(clients), read_only: access === "read", trust_root: users === "none", security: listOfWords(security), needs_tls: !!tls,
    users: {squash_all: users === "all", anonymous: idsOf(anonymous), look_up_groups: !!groups, high_ports: !!ports},
  };
}

const shownRules = (files: Export): Fields[] => rulesOf(files).map(valuesOf);
const currentRules = async (bucket: string): Promise<Fields[]> => shownRules((await describe(bucket)).bucket.files);

const optionsOf = ({access, users, anonymous, groups, security, tls, ports}: Fields): string[] => [
  ...access === "read" ? ["--read-only"] : [], ...users === "all" ? ["--all-squash"] : users === "none" ? ["--no-root-squash"] : [],
  ...anonymous ? ["--anonymous", anonymous] : [], ...groups ? ["--server-groups"] : [], ...ports ? ["--high-ports"] : [],
  ...security ? ["--security", listOfWords(security).join(",")] : [], ...tls ? ["--tls"] : [],
];

function exportWords(bucket: string, [first, ...more]: Fields[]): string[] {
  const listed = (rule: Fields): string => listOfWords(rule.clients).join(",");
  return ["bucket", "export", "FILE", bucket, ...first ? ["--clients", listed(first), ...optionsOf(first)] : ["--closed"],
    ...more.flatMap(rule => ["--rule", [listed(rule), ...optionsOf(rule)].join(" ")])];
}

const ruleFields = (limits?: FileLimits): Record<string, Field> => ({
  clients: {label: "Networks", hint: "10.0.0.0/24", clean: networks, help: limits && `They must lie within ${limits.networks.join(", ")}.`},
  access: {label: "Access", choices: {write: "Read and write", read: "Read only"}},
  users: {label: "Users", choices: {root: "Root acts as the anonymous user", all: "Everybody acts as the anonymous user", ...limits?.root !== false && {none: "Root acts as root"}}},
  anonymous: {label: "Anonymous user and group", hint: "65534:65534", optional: true, clean: unixIds, when: ({users}) => users !== "none"},
  security: {label: "Security flavors", hint: `empty for all of ${flavors.join(", ")}`, optional: true},
  tls: {label: "Admit only clients that use TLS", check: true},
  groups: {label: "Look up the groups of users on the server", check: true},
  ports: {label: "Admit ports above 1023, for NAT. Any program on a client can then act as any user", check: true},
});

function Rules(view: FileView): VNode {
  const {name, files} = view.bucket, rules = shownRules(files), fields = ruleFields(view.limits);
  const mayChange = mayOrder("files:PutExport", view), mayOpen = mayChange && view.limits?.networks.length !== 0;
  // An export is replaced as a whole, so each form reads all its rules.
  const changing = (clients: string, by: (values: Fields) => Fields[]) => {
    const wanted = (values: Fields): Fields[] => {
      const all: Fields[] = JSON.parse(values.rules);
      return clients ? all.flatMap(one => one.clients === clients ? by(values) : [one]) : [...all, ...by(values)];
    };
    const read = async (): Promise<Fields> => {
      const all = await currentRules(name), own = all.find(one => one.clients === clients);
      if (clients && !own) throw new Error("Somebody has changed or removed this rule meanwhile. Close the dialog to see the new state.");
      return {...own, rules: JSON.stringify(all)};
    };
    return {read, command: asCommand(values => exportWords(name, wanted(values))), run: (values: Fields) => {
      const [first, ...more] = wanted(values).map(ruleOf);
      return giveOrder("EXPORT", name, {files: {...first, rules: more}});
    }};
  };
  const conflict = async (values: Fields): Promise<string | undefined> => {
    const known = (JSON.parse(values.rules) as Fields[]).flatMap(one => listOfWords(one.clients)), twice = listOfWords(values.clients).find(one => known.includes(one));
    return twice && `A rule for ${twice} exists already.`;
  };
  const warning = <p class="muted">Without Kerberos, root on every machine in these networks can act as any user, and so reach that user's files.</p>;
  return <Card title="Export" actions={mayOpen &&
    <Action form="export.add" label="Add rule" title={`Export ${name} to further networks`} fields={fields} conflict={conflict} {...changing("", values => [values])}>{warning}</Action>}>
    {files.withheld && <Notice tone="warn">The export to {files.withheld.clients.join(", ")} is closed, because {files.withheld.reason}.</Notice>}
    <Table rows={rules} id={one => one.clients} empty="The bucket is closed to NFS." columns={{
      "Networks": one => <Text of={one.clients}/>,
      "Access": one => one.access === "read" ? "read-only" : "read and write",
      "Users": one => (one.users === "none" ? "root is trusted" : `${one.users === "all" ? "everybody" : "root"} acts as ${one.anonymous || "65534:65534"}`) +
        (one.groups && ", groups from the server"),
      "Security": one => (one.security || "any") + (one.tls && " over TLS") + (one.ports && ", also from high ports"),
      "": rule => <div class="row">
        {mayOpen && <Action form="export.edit" label="Edit" title={`Edit the export of ${name} to ${rule.clients}`} fields={fields}
          {...changing(rule.clients, values => [values])}>{warning}</Action>}
        {mayChange && <Action form="export.remove" label="Remove" danger title={`End the export of ${name} to ${rule.clients}`} {...changing(rule.clients, () => [])}>
          <p>Clients in these networks lose their access at once, even to open files, unless another rule admits them.</p>
        </Action>}
      </div>,
    }}/>
    {rules.length > 1 && <small>The rule with the smallest network that has the client applies.</small>}
  </Card>;
}

function Mount({bucket: {name, addresses, files}}: FileView): VNode {
  const [, host, port] = /^(.*):(\d+)$/.exec(addresses[0] ?? "") ?? [], flavor = files.security.includes("sys") ? undefined : files.security[0];
  const options = [files.needs_tls && "xprtsec=tls", flavor && `sec=${flavor}`, "vers=4.2", `port=${port}`].filter(Boolean).join(",");
  const line = `mount -t nfs4 -o ${options} ${host?.startsWith("[") ? `'${host}:/${name}'` : `${host}:/${name}`} /mnt`;
  return <Card title="Mount" actions={host && <Copy text={() => line}/>}>
    {host ? <Lines of={line}/> : <Notice tone="warn">The operator has not given this account an address for NFS yet.</Notice>}
    {addresses.length > 1 && <small>Further addresses: {addresses.slice(1).join(", ")}</small>}
  </Card>;
}

function Uploads(view: FileView): VNode {
  const {name, files: {uploads}} = view.bucket, when = ({like}: Fields): boolean => !like;
  const fields = {
    like: {label: "Take the owner and the mode from the directory", check: true},
    owner: {label: "User and group", hint: "those of the directory", optional: true, clean: unixIds, when},
    file: {label: "Mode of files", clean: unixMode, when}, directory: {label: "Mode of directories", clean: unixMode, when},
  };
  const read = async (): Promise<Fields> => {
    const now = (await describe(name)).bucket.files.uploads;
    return {like: now ? "" : "yes", owner: idsText(now?.owner), file: modeText(now?.file_mode ?? 0o644), directory: modeText(now?.directory_mode ?? 0o755)};
  };
  const command = asCommand(({owner, file, directory, like}) => ["bucket", "uploads", "FILE", name,
    ...like ? ["--uploads-like-directory"] : [...owner ? ["--upload-owner", owner] : [], "--upload-file-mode", file, "--upload-directory-mode", directory]]);
  const run = async ({owner, file, directory, like}: Fields, {before}: {before: Fields}): Promise<void> => {
    // The cluster keeps an owner that an order leaves out.
    if (!like && !owner && before.owner) throw new Error("To drop the owner, first take the owner and the mode from the directory.");
    await giveOrder("SET_UPLOADS", name, {files: {uploads: like ? {like_directory: true} : {owner: idsOf(owner), file_mode: parseInt(file, 8), directory_mode: parseInt(directory, 8)}}});
  };
  return <Card title="Uploads" actions={mayOrder("files:PutUploadOwner", view) &&
    <Action form="uploads.edit" label="Set owner" title={`Set the owner of uploads to ${name}`} fields={fields} read={read} command={command} run={run}>
    <p class="muted">This applies to the files and directories that S3 creates from now on.</p>
  </Action>}>
    <p>{!uploads ? "An upload gets the owner and the mode of its directory." : `Uploads belong to ${idsText(uploads.owner) || "the owner of their directory"}. ` +
      `Files get the mode ${modeText(uploads.file_mode)}, and directories ${modeText(uploads.directory_mode)}.`}</p>
  </Card>;
}

function Class(view: FileView): VNode {
  const {name, class_name} = view.bucket, allowed = view.limits?.classes;
  const read = async (): Promise<Fields> => ({chosen: allowed ? (await describe(name)).bucket.class_name : standardClass(await protectionOf(name))});
  const choices = allowed ? {...!class_name && {"": "The cluster's default class"}, ...Object.fromEntries(allowed.map(one => [one, one]))} : classChoices;
  return <Card title="Storage class" actions={mayOrder("files:PutClass", view) && allowed?.length !== 0 &&
    <Action form="file_class.edit" label="Change class" title={`Change the class of ${name}`} danger fields={{chosen: {label: "Class", choices}}} read={read}
      plan={allowed ? undefined : ({chosen}) => classPlan(name, chosen)} command={asCommand(({chosen}) => ["bucket", "class", "FILE", name, chosen])}
      run={({chosen}) => giveOrder("SET_CLASS", name, {class_name: chosen}).then(() => `The bucket ${name} has the class ${chosen}, and its data move there.`)}>
      {allowed && <p>Existing data move in the background. Classes differ in how many failures they survive, so ask the operator about the new one.</p>}
    </Action>}>
    <p>The bucket has {class_name ? <>the class <b>{class_name}</b></> : "the cluster's default class"}.</p>
  </Card>;
}

export const limitsText = (limits: FileLimits): string => limits.buckets === 0 ? "" : [
  plural(limits.buckets, "file bucket"), limits.networks.length > 0 && `exports within ${limits.networks.join(", ")}`,
  limits.classes.length > 0 && `the classes ${limits.classes.join(", ")}`, limits.root && "root access", limits.snapshots > 0 && `${plural(limits.snapshots, "snapshot")} of a bucket`,
].filter(Boolean).join("; ");

export function ExportView(view: FileView): VNode {
  return <>
    {view.limits && <Notice tone="quiet">{view.limits.buckets > 0 ? `The operator allows your account ${limitsText(view.limits)}.` : "Only the operator can change this file system."}</Notice>}
    <Rules {...view}/>
    {view.bucket.files.clients.length > 0 && <Mount {...view}/>}
    <div class="columns"><Uploads {...view}/><Class {...view}/></div>
  </>;
}
