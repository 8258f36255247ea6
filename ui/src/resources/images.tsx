// Images: who has them and who uses them. They are fetched and removed on the engine that the page talks to.
import { useSignal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { Aged } from '../components/age';
import { Question } from '../components/confirm_form';
import type { Cluster } from '../state/cluster';
import { useDesk } from '../state/view_state';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { changed, useAsked } from './use_resource_list';
import { type Pull, pull, pulls } from './pulls';
import { sizeInWords } from './size';
import { type Row, Table } from './table';
import { type Container, nameOf } from './users';

const say = speak({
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

const mostNames = 3;
const shortId = (id: string): string => id.replace('sha256:', '').slice(0, 12);
/** The node whose engine the page talks to. */
const meOf = (cluster: Cluster): string => cluster.nodeName(cluster.about.value?.me);

function Holders({ nodes }: { nodes: readonly string[] }) {
  const { cluster } = useDesk();
  const all = cluster.nodes.value.length;
  const names = nodes.map((id) => cluster.nodeName(id)).sort();
  if (nodes.length === all && all > 1) return <span title={names.join(', ')}>{say('everyNode')}</span>;
  const text = names.length > mostNames ? say('someNodes', { a: names.length, b: all }) : names.join(', ');
  return <span title={names.join(', ')}>{text}</span>;
}

// ---- fetching

function Fetching({ title, close }: { title: string; close: () => void }) {
  const { cluster } = useDesk();
  const [image, setImage] = useState('');
  const begin = () => {
    pull(cluster.engine, image);
    return Promise.resolve();
  };
  return (
    <Question
      title={title} what={[say('fetchWhat', { me: meOf(cluster) })]} command={`docker pull ${image ? quoted(image) : '\u2026'}`} go={say('fetchGo')}
      isReady={image !== ''} carryOut={begin} close={close}
    >
      <label class="line">
        <span>{say('image')}</span>
        <input class="field mono" value={image} placeholder="nginx:1.27" autocomplete="off" autocapitalize="off" spellcheck={false} onInput={(event) => setImage(event.currentTarget.value.trim())} />
      </label>
    </Question>
  );
}

function stepInWords({ step, done, total }: Pull): string {
  if (step === 'fetches' && total) return say('fetches', { a: sizeInWords(done), b: sizeInWords(total) });
  return say(step === 'waits' || step === 'unpacks' ? step : 'begins');
}

/** One that has ended stays until somebody closes it, so that nothing jumps. */
function Pulled({ pull: { error } }: { pull: Pull }) {
  const { cluster } = useDesk();
  return error ? <span class="ended bad" role="alert">{error}</span> : <span class="ended muted" role="status">{say('here', { me: meOf(cluster) })}</span>;
}

function Pulls() {
  if (!pulls.value.length) return null;
  return (
    <ul class="pulls">
      {pulls.value.map((one, place) => {
        const hasEnded = one.step === 'here' || one.step === 'failed';
        const act = say(hasEnded ? 'close' : 'stop');
        return (
          <li key={place}>
            <code class="cut" title={one.image}>{one.image}</code>
            {hasEnded && <Pulled pull={one} />}
            {!hasEnded && <progress aria-label={one.image} max={one.total || 1} value={one.done} />}
            {!hasEnded && <span class="muted small">{stepInWords(one)}</span>}
            <button type="button" class="quiet" aria-label={`${act} ${one.image}`} onClick={one.stop}>{act}</button>
          </li>
        );
      })}
    </ul>
  );
}

// ---- removing

/** On the page's own engine by its names, so that none is left; elsewhere the command alone. */
function removalOf(cluster: Cluster, { id, tags = [], nodes = [] }: ImageRow, services: readonly string[]): NonNullable<Row['removal']> {
  const me = cluster.about.value?.me ?? '';
  const isHere = nodes.includes(me);
  const names = tags.length ? tags : [id];
  const title = tags[0] ?? shortId(id);
  const words = { me: cluster.nodeName(me), nodes: nodes.map((node) => cluster.nodeName(node)).join(', '), services: services.join(', '), name: title };
  const remove = async () => {
    for (const name of names) await cluster.engine.del(`/images/${encodeURIComponent(name)}`);
  };
  return {
    title,
    what: isHere ? [say('removeHere', words), ...(nodes.length > 1 ? [say('othersKeep')] : [])] : [say('removeElsewhere', words)],
    warnings: isHere && services.length ? [say('fetchedAgain', words)] : [],
    command: `docker rmi ${(tags.length ? tags : [shortId(id)]).map(quoted).join(' ')}`,
    ...(isHere && { go: say('removeGo', words) }),
    carryOut: () => changed(remove()),
  };
}

interface Usage {
  Images: { Id: string; RepoTags?: string[] | null; Size: number; SharedSize: number; Containers: number }[] | null;
}

const mostListed = 12;

function Pruning({ title, close, onFreed }: { title: string; close: () => void; onFreed: (bytes: number) => void }) {
  const { cluster } = useDesk();
  const [unused, setUnused] = useState<NonNullable<Usage['Images']> | null>(null);
  const [trouble, setTrouble] = useState('');
  useEffect(() => {
    cluster.engine.get<Usage>('/system/df?type=image').then(
      ({ Images }) => setUnused((Images ?? []).filter((image) => image.Containers === 0)),
      (error: unknown) => setTrouble(error instanceof Error ? error.message : String(error)),
    );
  }, []);
  const me = meOf(cluster);
  const n = unused?.length ?? 0;
  const bytes = (unused ?? []).reduce((sum, image) => sum + image.Size - image.SharedSize, 0);
  const names = (unused ?? []).map((image) => image.RepoTags?.join(', ') || `${say('unnamed')} ${shortId(image.Id)}`).sort();
  const listed = [...names.slice(0, mostListed), ...(n > mostListed ? [say('more', { n: n - mostListed })] : [])].join(', ');
  const what = n ? [`${say('pruneWhat', { n, me })} ${listed}`, say('frees', { size: sizeInWords(bytes) })] : [say(unused ? 'allUsed' : 'looking', { me })];
  const carryOut = async () => {
    const filters = encodeURIComponent(JSON.stringify({ dangling: ['false'] }));
    const call = cluster.engine.post<{ SpaceReclaimed: number }>(`/images/prune?filters=${filters}`);
    await changed(call);
    onFreed((await call).SpaceReclaimed);
  };
  return (
    <Question
      title={title} what={trouble ? [] : what} warnings={trouble ? [trouble] : []} command="docker image prune --all" {...(n && { go: say('pruneGo', { n }) })}
      carryOut={carryOut} close={close}
    />
  );
}

// ---- all of them

export function Images() {
  const { cluster } = useDesk();
  const freed = useSignal<number | null>(null);
  const { rows: images, trouble } = useAsked<ImageRow>('/panal/images');
  const { rows: containers } = useAsked<Container>('/containers/json?all=1');
  const services = cluster.services.value;
  const sorted = [...images].sort((a, b) => ((a.tags?.[0] ?? '\uffff') < (b.tags?.[0] ?? '\uffff') ? -1 : 1)); // those without a name last
  const names = images.flatMap((image) => image.tags ?? []);
  const isTwice = (tag: string) => names.indexOf(tag) !== names.lastIndexOf(tag);
  const rows = sorted.map((image): Row => {
    const tags = image.tags ?? [];
    const id = <code class="muted">{shortId(image.id)}</code>;
    const wanting = services.filter((service) => service.image && tags.includes(service.image)).map((service) => service.name);
    const running = [...new Set(containers.filter((one) => one.ImageID === image.id).map(nameOf))];
    const all = [...new Set([...wanting, ...running])];
    return {
      key: image.id,
      text: [...tags, ...all, ...(image.nodes ?? []).map((id) => cluster.nodeName(id))].join(' '),
      cells: [
        tags.length ? tags.map((tag) => <div key={tag}><code>{tag}</code> {isTwice(tag) && id}</div>) : <span class="muted">{say('unnamed')} {id}</span>,
        sizeInWords(image.size),
        <Holders nodes={image.nodes ?? []} />,
        all.join(', '),
        image.created ? <Aged since={image.created} say={(t) => say('ago', { t })} /> : '',
      ],
      users: running,
      removal: removalOf(cluster, image, wanting),
    };
  });
  if (trouble) return <section><h2>{say('images')}</h2><p class="bad">{say('unreadable', { why: trouble })}</p></section>;
  const forms = [
    { label: say('fetch'), show: (title: string, close: () => void) => <Fetching title={title} close={close} /> },
    { label: say('prune'), show: (title: string, close: () => void) => <Pruning title={title} close={close} onFreed={(bytes) => { freed.value = bytes; }} /> },
  ];
  return (
    <Table title={say('images')} heads={[say('name'), say('size'), say('on'), say('usedBy'), say('made')]} rows={rows} forms={forms}>
      <Pulls />
      {freed.value !== null && <p class="muted" role="status">{say('freed', { size: sizeInWords(freed.value), me: meOf(cluster) })}</p>}
    </Table>
  );
}
