// One look answers: is all well, and if not, what and why. Its height and places stay the same, whatever happens.
import { useComputed } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { medium, narrow } from '../theme/media';
import { Aged } from '../components/age';
import { Icon } from '../components/icon';
import type { Shape } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { useDesk } from '../state/view_state';
import { speak } from '../text/messages';
import { happeningInWords, keyOf, shapeOf } from './recent_events';
import { type Notice, noticesOf } from './notices';
import { placesOf } from './stable_positions';

const say = speak({
  well: ['Healthy', 'Todo en orden'],
  look: ['{n} problem|{n} problems', '{n} problema|{n} problemas'],
  down: ['{n} service is down|{n} services are down', '{n} servicio caído|{n} servicios caídos'],
  allAnswer: ['All services are available', 'Todos los servicios disponibles'],
  noServices: ['No services yet', 'Todavía no hay servicios'],
  silent: ['Unavailable: {services}', 'No disponibles: {services}'],
  cutOff: ['No connection', 'Sin conexión'],
  cutOffWhy: ['Showing the last known state. Reconnecting.', 'Último estado conocido. Reconectando.'],
  more: ['and {n} more', 'y {n} más'],
  all: ['All notifications', 'Todos los avisos'],
  nodes: ['{n} node ready|{n} nodes ready', '{n} nodo listo|{n} nodos listos'],
  managers: ['{m} managers; {k} can fail safely.', '{m} managers; fallos tolerados: {k}.'],
  oneManager: ['One manager, so no failover.', 'Un solo manager, sin redundancia.'],
  tasks: ['{a} of {b} tasks running', '{a} de {b} tareas activas'],
  services: ['{n} service, fully deployed.|{n} services, all fully deployed.', '{n} servicio, desplegado.|{n} servicios, todos desplegados.'],
  alone: ['This node is not in a swarm', 'Este nodo no está en un swarm'],
  aloneWhy: ['Create one with docker swarm init.', 'Crea uno con docker swarm init.'],
  worker: ["Showing only this worker's tasks", 'Solo las tareas de este worker'],
  workerWhy: ['To see the whole swarm, connect to a manager: {managers}.', 'Para ver todo el swarm, conéctate a un manager: {managers}.'],
  ago: ['{t} ago', 'hace {t}'],
  last: ['Last change {t} ago', 'Último cambio hace {t}'],
});

export function NoticeButton({ notice }: { notice: Notice }) {
  const desk = useDesk();
  const isCalm = notice.level === 'calm';
  const tone = isCalm ? (notice.hue === undefined || notice.shape === 'fail' ? 'muted' : `tinted h${notice.hue}`) : 'bad';
  return (
    <button type="button" class={`notice ${isCalm ? 'calm' : ''}`} data-key={`notice-${notice.key}`} onClick={(event) => desk.open(notice.pick, event)}>
      <Icon of={notice.shape} tone={tone} />
      <span class="title cut" title={notice.title}>{notice.title}</span>
      <span class="why">{notice.since ? <Aged since={notice.since} say={notice.why} /> : notice.why('')}</span>
    </button>
  );
}

function Fact({ title, why, shape = 'ok' }: { title: preact.ComponentChildren; why: preact.ComponentChildren; shape?: Shape | 'ok' }) {
  return (
    <div class="notice calm">
      <Icon of={shape} tone="muted" />
      <span class="title cut">{title}</span>
      <span class="why">{why}</span>
    </div>
  );
}

function Facts({ cluster }: { cluster: Cluster }) {
  void cluster.beat.value;
  const nodes = cluster.nodes.value;
  const managers = nodes.filter((node) => node.role === 'manager').length;
  const cards = [...cluster.allCards()].filter((card) => card.shape !== 'gone' && card.shape !== 'fail' && card.shape !== 'done');
  const [last] = cluster.happenings.value;
  const mayFail = Math.floor((managers - 1) / 2);
  const about = cluster.about.value;
  const ofNodes = {
    manager: [say('nodes', { n: nodes.length }), managers > 1 ? say('managers', { m: managers, k: mayFail }) : say('oneManager')],
    worker: [say('worker'), say('workerWhy', { managers: about?.managers.join(', ') })],
    none: [say('alone'), say('aloneWhy')],
  } as const;
  const [title, why] = ofNodes[about?.swarm ?? 'manager'];
  return (
    <>
      <Fact title={title} why={why} />
      {cards.length > 0 && <Fact title={say('tasks', { a: cards.filter((card) => card.shape === 'run').length, b: cards.length })} why={say('services', { n: cluster.services.value.length })} />}
      {last && <Fact title={<Aged since={last.time} say={(t) => say('last', { t })} />} why={happeningInWords(cluster, last)} />}
    </>
  );
}

/** On a phone, where nothing else tells them, and three places are kept whatever happens. */
function Lately({ cluster, most }: { cluster: Cluster; most: number }) {
  const latest = cluster.happenings.value.slice(0, most);
  return <>{latest.map((one) => <Fact key={keyOf(one)} shape={shapeOf[one.kind]} title={happeningInWords(cluster, one)} why={<Aged since={one.time} say={(t) => say('ago', { t })} />} />)}</>;
}

export function Verdict() {
  const desk = useDesk();
  const { cluster } = desk;
  const notices = useComputed(() => noticesOf(cluster)).value;
  const down = notices.filter((notice) => notice.level === 'down');
  const bad = notices.filter((notice) => notice.level === 'bad');
  const isCutOff = !cluster.feed.live.value;
  const count = bad.length + down.length;
  // So that one sees it while another tab is open.
  useEffect(() => {
    document.title = count ? `(${count}) Panal` : 'Panal';
  }, [count]);
  const room = narrow.value || medium.value ? 3 : 4;
  const isMore = notices.length > room;
  const most = isMore ? room - 1 : room;
  const shown = notices.slice(0, most);
  const places = useRef<(string | null)[]>([]);
  places.current = placesOf(places.current.slice(0, most), shown.map((notice) => notice.key));

  let title = say('well');
  let under = say(cluster.services.value.length ? 'allAnswer' : 'noServices');
  const kind = cluster.about.value?.swarm;
  if (kind === 'none' || kind === 'worker') under = say(kind === 'none' ? 'alone' : 'worker');
  if (bad.length) title = say('look', { n: bad.length });
  if (down.length) {
    title = say('down', { n: down.length });
    under = say('silent', { services: down.map((notice) => cluster.service(notice.pick.kind === 'service' ? notice.pick.id : '')?.name).join(', ') });
  }
  if (isCutOff) {
    title = say('cutOff');
    under = say('cutOffWhy');
  }
  return (
    <section class="verdict">
      <div class="headline" role="status">
        <h1 class={down.length || isCutOff ? 'bad' : ''}>{title}</h1>
        <p class="muted" title={under}>{under}</p>
      </div>
      <div class="notices">
        {!notices.length && <Facts cluster={cluster} />}
        {places.current.map((key, place) => {
          const notice = shown.find((one) => one.key === key);
          return notice ? <NoticeButton key={notice.key} notice={notice} /> : <span key={place} />;
        })}
        {narrow.value && notices.length > 0 && <Lately cluster={cluster} most={most - places.current.length} />}
        {isMore && (
          <button type="button" class="notice calm more" data-key="notice-more" onClick={(event) => desk.open({ kind: 'news' }, event)}>
            <span />
            <span class="title">{say('more', { n: notices.length - shown.length })}</span>
            <span class="why">{say('all')}</span>
          </button>
        )}
      </div>
    </section>
  );
}
