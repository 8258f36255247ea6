// The frame: the bar with its tabs, and what stands below it.
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { ClusterView } from '../cluster/cluster_view';
import { Engine } from '../api/client';
import { isViewer, token } from '../api/session';
import { nextTheme, theme } from '../theme/theme';
import { Icon } from '../components/icon';
import { Playground } from '../lab/lab_view';
import { Cluster } from '../state/cluster';
import { Desk, DeskContext } from '../state/view_state';
import { StacksView } from '../stacks/stacks_view';
import { StockView } from '../resources/resources_view';
import { language, speak } from '../text/messages';
import { Enter, NeedsKey } from './sign_in';
import { keys } from './shortcuts';
import { pick, tab, tabs } from './router';

const say = speak({
  skip: ['Skip to content', 'Ir al contenido'],
  cluster: ['Cluster', 'Clúster'],
  stacks: ['Stacks', 'Stacks'],
  stock: ['Resources', 'Recursos'],
  playground: ['Lab', 'Laboratorio'],
  filter: ['Filter', 'Filtrar'],
  filterHint: ['Filter by service, node or image (press /)', 'Filtrar por servicio, nodo o imagen (tecla /)'],
  language: ['Español', 'English'],
  auto: ['Theme: system', 'Tema: del sistema'],
  light: ['Theme: light', 'Tema: claro'],
  dark: ['Theme: dark', 'Tema: oscuro'],
  connecting: ['Connecting to the daemon', 'Conectando con el daemon'],
  cutOff: ['Cannot connect to the daemon', 'No se puede conectar con el daemon'],
});

/** On a phone the filter takes a row of its own, and only then. */
const mostWithoutFilter = 12;

/** Docker calls every swarm so. */
const unnamed = 'default';

function Bar({ desk }: { desk: Desk }) {
  const other = language.value === 'en' ? 'es' : 'en';
  const themeWords = say(theme.value);
  const { cluster } = desk;
  const name = cluster.about.value?.name;
  const isMany = Math.max(cluster.nodes.value.length, cluster.services.value.length) > mostWithoutFilter;
  return (
    <header class={`bar ${isMany ? 'is-many' : ''}`}>
      <span class="brand"><Icon of="run" /><b>Panal</b><span class="cut">{name === unnamed ? '' : name}</span></span>
      <nav class="tabs">
        {tabs.length > 1 && tabs.map((one) => (
          <a key={one} href={`#/${one === 'cluster' ? '' : one}`} data-label={say(one)} aria-current={tab.value === one ? 'page' : undefined}>{say(one)}</a>
        ))}
      </nav>
      {(tab.value === 'cluster' || tab.value === 'stock') && (
        <input
          class="field" type="search" data-key="filter" placeholder={say('filter')} title={say('filterHint')} aria-label={say('filterHint')}
          autocomplete="off" spellcheck={false} value={desk.filter.value} onInput={(event) => { desk.filter.value = event.currentTarget.value.trim(); }}
        />
      )}
      <button type="button" class="quiet" lang={other} title={say('language')} aria-label={say('language')} onClick={() => { language.value = other; }}>
        {other.toUpperCase()}
      </button>
      <button type="button" class="quiet" title={themeWords} aria-label={themeWords} onClick={nextTheme}><Icon of="theme" /></button>
    </header>
  );
}

function Waiting({ cluster }: { cluster: Cluster }) {
  const trouble = cluster.feed.trouble.value;
  return (
    <section class="notice-page" role="status">
      <h1>{say(trouble ? 'cutOff' : 'connecting')}</h1>
      {trouble?.message && <p class="muted">{trouble.message}</p>}
    </section>
  );
}

function Inside() {
  const desk = useMemo(() => new Desk(new Cluster(new Engine('/engine')), pick), []);
  const main = useRef<HTMLElement>(null);
  useEffect(() => () => desk.cluster.stop(), [desk]);
  useEffect(() => keys(desk), [desk]);
  const { about } = desk.cluster;
  const views = { cluster: ClusterView, stacks: StacksView, stock: StockView, playground: Playground };
  const View = views[tab.value];
  const skip = (event: Event) => {
    event.preventDefault();
    main.current?.focus();
  };
  return (
    <DeskContext.Provider value={desk}>
      <a class="skip" href="#/" onClick={skip}>{say('skip')}</a>
      <Bar desk={desk} />
      <main tabIndex={-1} ref={main}>{about.value || tab.value === 'playground' ? <View /> : <Waiting cluster={desk.cluster} />}</main>
    </DeskContext.Provider>
  );
}

export function App() {
  if (token.value) return <Inside />;
  return isViewer ? <NeedsKey /> : <Enter />;
}
