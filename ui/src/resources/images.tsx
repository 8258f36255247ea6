// The table of images with their nodes and users. Removals apply to all nodes, and pulls to the connected one.
import { useSignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { messageOf } from '../api/client';
import { Ago } from '../components/age';
import { LoadState, MissingNodes } from '../components/page';
import { useContainers, userName } from '../containers/container_list';
import { ConfirmForm } from '../components/confirm_form';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { isPending, refreshAfter, useEachNode, useResource } from '../state/use_resource';
import { type Pull, pull, pulls } from './pulls';
import { formatSize } from '../text/sizes';
import { type Row, Table } from '../components/table';

const msg = defineMessages({
  images: ['Images', 'Imágenes'],
  name: ['Name', 'Nombre'],
  size: ['Size', 'Tamaño'],
  on: ['Nodes', 'Nodos'],
  usedBy: ['Used by', 'En uso por'],
  made: ['Created', 'Creada'],
  everyNode: ['every node', 'todos los nodos'],
  someNodes: ['{a} of {b} nodes', '{a} de {b} nodos'],
  unnamed: ['untagged', 'sin etiqueta'],

  fetch: ['Pull an image', 'Descargar una imagen'],
  image: ['Image', 'Imagen'],
  fetchWhat: [
    'The image will be pulled to {me}, the node that the web UI is connected to. Other nodes pull it when a task needs it.',
    'La imagen se descargará en {me}, el nodo al que está conectada la interfaz. Los demás nodos la descargan cuando una tarea la necesita.',
  ],
  fetchGo: ['Pull', 'Descargar'],
  waits: ['waiting', 'en espera'],
  fetches: ['{a} of {b}', '{a} de {b}'],
  begins: ['contacting the registry', 'conectando con el registro'],
  unpacks: ['extracting', 'extrayendo'],
  here: ['The image is now on {me}.', 'La imagen ya está en {me}.'],
  stop: ['Stop', 'Detener'],
  close: ['Close', 'Cerrar'],

  removeFrom: ['The image will be removed from {nodes}.', 'La imagen se borrará de {nodes}.'],
  othersKeep: ['Nodes on which a container uses it keep their copies.', 'Los nodos en los que un contenedor la usa conservan su copia.'],
  eachNode: ['The command acts only on the node where you run it.', 'El comando solo actúa en el nodo donde lo ejecutas.'],
  fetchedAgain: ['The node will pull it again if a task of {services} starts there.', 'El nodo la descargará de nuevo si ahí se inicia una tarea de {services}.'],
  removeGo: ['Remove {name}', 'Borrar {name}'],

  prune: ['Remove unused', 'Borrar las no usadas'],
  looking: ['Finding unused images', 'Buscando imágenes sin usar'],
  pruneWhat: ['On {node}: {names}', 'En {node}: {names}'],
  spareTags: ['On {node}, spare tags of images that stay: {names}', 'En {node}, etiquetas sobrantes de imágenes que se quedan: {names}'],
  more: ['and {n} more', 'y {n} más'],
  frees: ['This frees at least {size}. Images are pulled again when they are needed.', 'Esto libera al menos {size}. Las imágenes se descargan de nuevo cuando se necesitan.'],
  allUsed: ['All images are in use, or needed for a rollback.', 'Todas las imágenes están en uso, o hacen falta para volver atrás.'],
  pruneGo: ['Remove 1 image|Remove {n} images', 'Borrar 1 imagen|Borrar {n} imágenes'],
  freed: ['{size} freed.', 'Se liberaron {size}.'],
});

interface ImageRow {
  id: string;
  tags?: string[];
  size?: number;
  created?: number;
  nodes?: string[];
}

const maxNodeNames = 3;
const shortId = (id: string): string => id.replace('sha256:', '').slice(0, 12);
/** Returns the name of the connected node. */
const localNodeName = (cluster: Cluster): string => cluster.nodeName(cluster.info.value?.me);

function ImageNodes({ nodes }: { nodes: readonly string[] }) {
  const { cluster } = useViewState();
  const all = cluster.nodes.value.length;
  const names = nodes.map((id) => cluster.nodeName(id)).sort();
  if (nodes.length === all && all > 1) return <span title={names.join(', ')}>{msg('everyNode')}</span>;
  const text = names.length > maxNodeNames ? msg('someNodes', { a: names.length, b: all }) : names.join(', ');
  return <span title={names.join(', ')}>{text}</span>;
}

// ---- Pulling

function PullForm({ title, close }: { title: string; close: () => void }) {
  const { cluster } = useViewState();
  const [image, setImage] = useState('');
  const begin = () => {
    pull(cluster.engine, image);
    return Promise.resolve();
  };
  return (
    <ConfirmForm
      title={title} effects={[msg('fetchWhat', { me: localNodeName(cluster) })]} command={`panal pull ${image ? shellQuote(image) : '\u2026'}`} submitLabel={msg('fetchGo')}
      isReady={image !== ''} execute={begin} close={close}
    >
      <label class="line">
        <span>{msg('image')}</span>
        <input class="field mono" value={image} placeholder="nginx:1.27" autocomplete="off" autocapitalize="off" spellcheck={false} onInput={(event) => setImage(event.currentTarget.value.trim())} />
      </label>
    </ConfirmForm>
  );
}

function describePullStep({ step, done, total }: Pull): string {
  if (step === 'fetches' && total) return msg('fetches', { a: formatSize(done), b: formatSize(total) });
  return msg(step === 'waits' || step === 'unpacks' ? step : 'begins');
}

/** A finished pull stays until the user closes it, so that the layout does not jump. */
function PullResult({ pull: { error } }: { pull: Pull }) {
  const { cluster } = useViewState();
  return error ? <span class="ended bad" role="alert">{error}</span> : <span class="ended muted" role="status">{msg('here', { me: localNodeName(cluster) })}</span>;
}

function Pulls() {
  if (!pulls.value.length) return null;
  return (
    <ul class="pulls">
      {pulls.value.map((item, index) => {
        const hasEnded = item.step === 'here' || item.step === 'failed';
        const label = msg(hasEnded ? 'close' : 'stop');
        return (
          <li key={index}>
            <code class="cut" title={item.image}>{item.image}</code>
            {hasEnded && <PullResult pull={item} />}
            {!hasEnded && <progress aria-label={item.image} max={item.total || 1} value={item.done} />}
            {!hasEnded && <span class="muted small">{describePullStep(item)}</span>}
            <button type="button" class="quiet" aria-label={`${label} ${item.image}`} onClick={item.stop}>{label}</button>
          </li>
        );
      })}
    </ul>
  );
}

// ---- Removing

/** Goes on after a failure, and then reports those of all nodes. */
async function onEachNode(cluster: Cluster, nodes: readonly string[], change: (node: string) => Promise<unknown>): Promise<void> {
  const errors: string[] = [];
  for (const node of nodes) await change(node).catch((error: unknown) => errors.push(`${cluster.nodeName(node)}: ${messageOf(error)}`));
  if (errors.length) throw new Error(errors.join('\n'));
}

/** Removes every tag of an image from the `free` nodes, on which no container uses it. */
function removalOf(cluster: Cluster, { id, tags = [], nodes = [] }: ImageRow, free: readonly string[], services: readonly string[]): NonNullable<Row['removal']> {
  const title = tags[0] ?? shortId(id);
  const values = { nodes: free.map((node) => cluster.nodeName(node)).join(', '), services: services.join(', '), name: title };
  // On another node, one of these tags may name another image.
  const remove = async (node: string) => {
    const images = await cluster.engine.get<{ Id: string; RepoTags?: string[] | null }[]>(cluster.pathOn(node, '/images/json'));
    const own = images.find(({ Id }) => Id === id);
    const names = own?.RepoTags?.length ? own.RepoTags : own ? [id] : [];
    for (const name of names) await cluster.engine.del(cluster.pathOn(node, `/images/${encodeURIComponent(name)}`));
  };
  return {
    title,
    effects: [msg('removeFrom', values), ...(free.length < nodes.length ? [msg('othersKeep')] : []), ...(free.every((node) => cluster.isLocal(node)) ? [] : [msg('eachNode')])],
    warnings: services.length ? [msg('fetchedAgain', values)] : [],
    command: `panal rmi ${(tags.length ? tags : [shortId(id)]).map(shellQuote).join(' ')}`,
    submitLabel: msg('removeGo', values),
    execute: () => refreshAfter(onEachNode(cluster, free, remove)),
  };
}

interface PrunePreview {
  Images: { Id: string; Tags: string[] }[];
  Untagged: string[];
  ReclaimableBytes: number;
}

const maxListed = 12;
const maxUsers = 3;
const allUnused = `filters=${encodeURIComponent(JSON.stringify({ dangling: ['false'] }))}`;

const listNames = (names: readonly string[], max = maxListed): string => [...names.slice(0, max), ...(names.length > max ? [msg('more', { n: names.length - max })] : [])].join(', ');

function PruneForm({ title, close, onFreed }: { title: string; close: () => void; onFreed: (bytes: number) => void }) {
  const { cluster } = useViewState();
  const previews = useEachNode<PrunePreview>(`/panal/image-prune-preview?${allUnused}`, { isOnce: true });
  const found = previews.flatMap(({ node, value }) => (value?.Images.length ? [{ node, ...value }] : []));
  const isComplete = !previews.some(isPending);
  const n = found.reduce((sum, { Images: images }) => sum + images.length, 0);
  const lists = found.flatMap(({ node, Images: images, Untagged }) => [
    msg('pruneWhat', { node: node.name, names: listNames(images.map(({ Id, Tags }) => Tags.join(', ') || `${msg('unnamed')} ${shortId(Id)}`).sort()) }),
    ...(Untagged.length ? [msg('spareTags', { node: node.name, names: listNames(Untagged) })] : []),
  ]);
  const total = !isComplete ? msg('looking') : n ? msg('frees', { size: formatSize(found.reduce((sum, item) => sum + item.ReclaimableBytes, 0)) }) : previews.some(({ value }) => value) && msg('allUsed');
  const execute = async () => {
    let freed = 0;
    const prune = async (node: string) => { freed += (await cluster.engine.post<{ SpaceReclaimed: number }>(cluster.pathOn(node, `/images/prune?${allUnused}`))).SpaceReclaimed; };
    await refreshAfter(onEachNode(cluster, found.map(({ node }) => node.id), prune));
    onFreed(freed);
  };
  return (
    <ConfirmForm
      title={title} effects={[...lists, ...(total ? [total] : []), ...(previews.length > 1 ? [msg('eachNode')] : [])]} command="panal image prune --all"
      {...(isComplete && n > 0 && { submitLabel: msg('pruneGo', { n }) })} execute={execute} close={close}
    >
      <MissingNodes of={previews} />
    </ConfirmForm>
  );
}

// ---- The table

export function Images() {
  const { cluster } = useViewState();
  const freed = useSignal<number | null>(null);
  const loaded = useResource<ImageRow[]>('/panal/images');
  const images = loaded.value ?? [];
  const { lists, containers } = useContainers();
  const services = cluster.services.value.filter(({ mode }) => mode !== 'container');
  const sorted = [...images].sort((a, b) => ((a.tags?.[0] ?? '\uffff') < (b.tags?.[0] ?? '\uffff') ? -1 : 1)); // Untagged images come last.
  const names = images.flatMap((image) => image.tags ?? []);
  const isAmbiguous = (tag: string) => names.indexOf(tag) !== names.lastIndexOf(tag);
  const rows = sorted.map((image): Row => {
    const { tags = [], nodes = [], size = 0, created = 0 } = image;
    const id = <code class="muted">{shortId(image.id)}</code>;
    const referencing = services.filter((service) => service.image && tags.includes(service.image)).map((service) => service.name);
    const using = containers.filter((item) => item.ImageID === image.id);
    const free = nodes.filter((node) => !using.some((item) => item.node.id === node));
    const all = [...new Set([...referencing, ...using.map(userName)])];
    return {
      key: image.id,
      text: [...tags, ...all, ...nodes.map((node) => cluster.nodeName(node))].join(' '),
      order: [tags[0] ?? '\uffff', size, nodes.length, all.join(), created],
      cells: [
        tags.length ? <div>{tags.map((tag) => <div key={tag}><code>{tag}</code> {isAmbiguous(tag) && id}</div>)}</div> : <span class="muted">{msg('unnamed')} {id}</span>,
        <span class="whole">{formatSize(size)}</span>, <ImageNodes nodes={nodes} />, listNames(all, maxUsers), <Ago since={created} />,
      ],
      users: free.length ? [] : all,
      removal: removalOf(cluster, image, free, referencing),
    };
  });
  const forms = [
    { label: msg('fetch'), show: (title: string, close: () => void) => <PullForm title={title} close={close} /> },
    { label: msg('prune'), show: (title: string, close: () => void) => <PruneForm title={title} close={close} onFreed={(bytes) => { freed.value = bytes; }} /> },
  ];
  return (
    <Table title={msg('images')} headings={[msg('name'), msg('size'), msg('on'), msg('usedBy'), msg('made')]} rows={rows} forms={forms} right="admin" {...(!loaded.value && { empty: '' })}>
      <LoadState of={loaded} />
      <MissingNodes of={lists} />
      <Pulls />
      {freed.value !== null && <p class="muted" role="status">{msg('freed', { size: formatSize(freed.value) })}</p>}
    </Table>
  );
}
