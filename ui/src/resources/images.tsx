// The table of images with their nodes and users. Pulls and removals apply to the connected node.
import { useSignal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { Age } from '../components/age';
import { ConfirmForm } from '../components/confirm_form';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { refreshAfter, useResourceList } from './use_resource_list';
import { type Pull, pull, pulls } from './pulls';
import { formatSize } from './size';
import { type Row, Table } from './table';
import { type Container, nameOf } from './users';

const msg = defineMessages({
  images: ['Images', 'Imágenes'],
  name: ['Name', 'Nombre'],
  size: ['Size', 'Tamaño'],
  on: ['Nodes', 'Nodos'],
  usedBy: ['Used by', 'En uso por'],
  made: ['Created', 'Creada'],
  ago: ['{t} ago', 'hace {t}'],
  everyNode: ['every node', 'todos los nodos'],
  someNodes: ['{a} of {b} nodes', '{a} de {b} nodos'],
  unnamed: ['untagged', 'sin etiqueta'],
  unreadable: ['Cannot list the images: {why}', 'No se pueden listar las imágenes: {why}'],

  fetch: ['Pull an image', 'Descargar una imagen'],
  image: ['Image', 'Imagen'],
  fetchWhat: [
    'The image will be pulled to {me}, the node that the web UI is connected to, using your saved registry credentials. Other nodes pull it when a task needs it.',
    'La imagen se descargará en {me}, el nodo al que está conectada la interfaz, con tus credenciales guardadas del registro. Los demás nodos la descargan cuando una tarea la necesita.',
  ],
  fetchGo: ['Pull', 'Descargar'],
  waits: ['waiting', 'en espera'],
  fetches: ['{a} of {b}', '{a} de {b}'],
  begins: ['contacting the registry', 'conectando con el registro'],
  unpacks: ['extracting', 'extrayendo'],
  here: ['The image is now on {me}.', 'La imagen ya está en {me}.'],
  stop: ['Stop', 'Detener'],
  close: ['Close', 'Cerrar'],

  removeHere: ['The image will be removed from {me}.', 'La imagen se borrará de {me}.'],
  othersKeep: ['Other nodes keep their copies.', 'Los demás nodos conservan su copia.'],
  removeElsewhere: ['The web UI is connected to {me}, which does not have this image. Run this command on {nodes}:', 'La interfaz está conectada a {me}, que no tiene esta imagen. Ejecuta este comando en {nodes}:'],
  fetchedAgain: ['The node will pull it again if a task of {services} starts there.', 'El nodo la descargará de nuevo si ahí se inicia una tarea de {services}.'],
  removeGo: ['Remove {name}', 'Borrar {name}'],

  prune: ['Remove unused', 'Borrar las no usadas'],
  looking: ['Finding unused images', 'Buscando imágenes sin usar'],
  pruneWhat: ['No container on {me} uses this image:|No container on {me} uses these {n} images:', 'Ningún contenedor de {me} usa esta imagen:|Ningún contenedor de {me} usa estas {n} imágenes:'],
  more: ['and {n} more', 'y {n} más'],
  frees: ['This frees at least {size}. Images are pulled again when they are needed.', 'Esto libera al menos {size}. Las imágenes se descargan de nuevo cuando se necesitan.'],
  allUsed: ['All images on {me} are in use.', 'Todas las imágenes de {me} están en uso.'],
  pruneGo: ['Remove 1 image|Remove {n} images', 'Borrar 1 imagen|Borrar {n} imágenes'],
  freed: ['{size} freed on {me}.', 'Se liberaron {size} en {me}.'],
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

/** Removes every tag of an image from the connected node. For other nodes, only the command is shown. */
function removalOf(cluster: Cluster, { id, tags = [], nodes = [] }: ImageRow, services: readonly string[]): NonNullable<Row['removal']> {
  const me = cluster.info.value?.me ?? '';
  const isLocal = nodes.includes(me);
  const names = tags.length ? tags : [id];
  const title = tags[0] ?? shortId(id);
  const values = { me: cluster.nodeName(me), nodes: nodes.map((node) => cluster.nodeName(node)).join(', '), services: services.join(', '), name: title };
  const remove = async () => {
    for (const name of names) await cluster.engine.del(`/images/${encodeURIComponent(name)}`);
  };
  return {
    title,
    effects: isLocal ? [msg('removeHere', values), ...(nodes.length > 1 ? [msg('othersKeep')] : [])] : [msg('removeElsewhere', values)],
    warnings: isLocal && services.length ? [msg('fetchedAgain', values)] : [],
    command: `panal rmi ${(tags.length ? tags : [shortId(id)]).map(shellQuote).join(' ')}`,
    ...(isLocal && { submitLabel: msg('removeGo', values) }),
    execute: () => refreshAfter(remove()),
  };
}

interface Usage {
  Images: { Id: string; RepoTags?: string[] | null; Size: number; SharedSize: number; Containers: number }[] | null;
}

const maxListed = 12;

function PruneForm({ title, close, onFreed }: { title: string; close: () => void; onFreed: (bytes: number) => void }) {
  const { cluster } = useViewState();
  const [unused, setUnused] = useState<NonNullable<Usage['Images']> | null>(null);
  const [loadError, setLoadError] = useState('');
  useEffect(() => {
    cluster.engine.get<Usage>('/system/df?type=image').then(
      (usage) => setUnused((usage.Images ?? []).filter((image) => image.Containers === 0)),
      (error: unknown) => setLoadError(error instanceof Error ? error.message : String(error)),
    );
  }, []);
  const me = localNodeName(cluster);
  const n = unused?.length ?? 0;
  const bytes = (unused ?? []).reduce((sum, image) => sum + image.Size - image.SharedSize, 0);
  const names = (unused ?? []).map((image) => image.RepoTags?.join(', ') || `${msg('unnamed')} ${shortId(image.Id)}`).sort();
  const listed = [...names.slice(0, maxListed), ...(n > maxListed ? [msg('more', { n: n - maxListed })] : [])].join(', ');
  const effects = n ? [`${msg('pruneWhat', { n, me })} ${listed}`, msg('frees', { size: formatSize(bytes) })] : [msg(unused ? 'allUsed' : 'looking', { me })];
  const execute = async () => {
    const filters = encodeURIComponent(JSON.stringify({ dangling: ['false'] }));
    const call = cluster.engine.post<{ SpaceReclaimed: number }>(`/images/prune?filters=${filters}`);
    await refreshAfter(call);
    onFreed((await call).SpaceReclaimed);
  };
  return (
    <ConfirmForm
      title={title} effects={loadError ? [] : effects} warnings={loadError ? [loadError] : []} command="panal image prune --all" {...(n && { submitLabel: msg('pruneGo', { n }) })}
      execute={execute} close={close}
    />
  );
}

// ---- The table

export function Images() {
  const { cluster } = useViewState();
  const freed = useSignal<number | null>(null);
  const { rows: images, lastError: loadError } = useResourceList<ImageRow>('/panal/images');
  const { rows: containers } = useResourceList<Container>('/containers/json?all=1');
  const services = cluster.services.value;
  const sorted = [...images].sort((a, b) => ((a.tags?.[0] ?? '\uffff') < (b.tags?.[0] ?? '\uffff') ? -1 : 1)); // Untagged images come last.
  const names = images.flatMap((image) => image.tags ?? []);
  const isAmbiguous = (tag: string) => names.indexOf(tag) !== names.lastIndexOf(tag);
  const rows = sorted.map((image): Row => {
    const tags = image.tags ?? [];
    const id = <code class="muted">{shortId(image.id)}</code>;
    const referencing = services.filter((service) => service.image && tags.includes(service.image)).map((service) => service.name);
    const running = [...new Set(containers.filter((item) => item.ImageID === image.id).map(nameOf))];
    const all = [...new Set([...referencing, ...running])];
    return {
      key: image.id,
      text: [...tags, ...all, ...(image.nodes ?? []).map((node) => cluster.nodeName(node))].join(' '),
      cells: [
        tags.length ? tags.map((tag) => <div key={tag}><code>{tag}</code> {isAmbiguous(tag) && id}</div>) : <span class="muted">{msg('unnamed')} {id}</span>,
        formatSize(image.size),
        <ImageNodes nodes={image.nodes ?? []} />,
        all.join(', '),
        image.created ? <Age since={image.created} format={(t) => msg('ago', { t })} /> : '',
      ],
      users: running,
      removal: removalOf(cluster, image, referencing),
    };
  });
  if (loadError) return <section><h2>{msg('images')}</h2><p class="bad">{msg('unreadable', { why: loadError })}</p></section>;
  const forms = [
    { label: msg('fetch'), show: (title: string, close: () => void) => <PullForm title={title} close={close} /> },
    { label: msg('prune'), show: (title: string, close: () => void) => <PruneForm title={title} close={close} onFreed={(bytes) => { freed.value = bytes; }} /> },
  ];
  return (
    <Table title={msg('images')} headings={[msg('name'), msg('size'), msg('on'), msg('usedBy'), msg('made')]} rows={rows} forms={forms} right="admin">
      <Pulls />
      {freed.value !== null && <p class="muted" role="status">{msg('freed', { size: formatSize(freed.value), me: localNodeName(cluster) })}</p>}
    </Table>
  );
}
