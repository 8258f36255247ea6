// The application shell: the top bar and the view of the current tab.
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { ClusterView } from '../cluster/cluster_view';
import { ApiClient } from '../api/client';
import { isViewer, token } from '../api/session';
import { nextTheme, theme } from '../theme/theme';
import { Icon } from '../components/icon';
import { LabView } from '../lab/lab_view';
import { Cluster } from '../state/cluster';
import { ViewState, ViewStateContext } from '../state/view_state';
import { StacksView } from '../stacks/stacks_view';
import { ResourcesView } from '../resources/resources_view';
import { language, defineMessages } from '../text/messages';
import { SignIn, NeedsKey } from './sign_in';
import { installShortcuts } from './shortcuts';
import { selection, tab, tabs } from './router';

const msg = defineMessages({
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

/** On phones, the filter needs a row of its own, so it appears only in larger clusters. */
const maxItemsWithoutFilter = 12;

/** Docker gives every swarm this name, so the bar hides it. */
const defaultSwarmName = 'default';

function Bar({ desk: view }: { desk: ViewState }) {
  const other = language.value === 'en' ? 'es' : 'en';
  const themeLabel = msg(theme.value);
  const { cluster } = view;
  const name = cluster.info.value?.name;
  const isMany = Math.max(cluster.nodes.value.length, cluster.services.value.length) > maxItemsWithoutFilter;
  return (
    <header class={`bar ${isMany ? 'is-many' : ''}`}>
      <span class="brand"><Icon of="run" /><b>Panal</b><span class="cut">{name === defaultSwarmName ? '' : name}</span></span>
      <nav class="tabs">
        {tabs.length > 1 && tabs.map((item) => (
          <a key={item} href={`#/${item === 'cluster' ? '' : item}`} data-label={msg(item)} aria-current={tab.value === item ? 'page' : undefined}>{msg(item)}</a>
        ))}
      </nav>
      {(tab.value === 'cluster' || tab.value === 'stock') && (
        <input
          class="field" type="search" data-key="filter" placeholder={msg('filter')} title={msg('filterHint')} aria-label={msg('filterHint')}
          autocomplete="off" spellcheck={false} value={view.filter.value} onInput={(event) => { view.filter.value = event.currentTarget.value.trim(); }}
        />
      )}
      <button type="button" class="quiet" lang={other} title={msg('language')} aria-label={msg('language')} onClick={() => { language.value = other; }}>
        {other.toUpperCase()}
      </button>
      <button type="button" class="quiet" title={themeLabel} aria-label={themeLabel} onClick={nextTheme}><Icon of="theme" /></button>
    </header>
  );
}

function Connecting({ cluster }: { cluster: Cluster }) {
  const loadError = cluster.feed.lastError.value;
  return (
    <section class="notice-page" role="status">
      <h1>{msg(loadError ? 'cutOff' : 'connecting')}</h1>
      {loadError?.message && <p class="muted">{loadError.message}</p>}
    </section>
  );
}

function SignedInApp() {
  const view = useMemo(() => new ViewState(new Cluster(new ApiClient('/engine')), selection), []);
  const main = useRef<HTMLElement>(null);
  useEffect(() => () => view.cluster.stop(), [view]);
  useEffect(() => view.cluster.watchStatus(), [view]);
  useEffect(() => installShortcuts(view), [view]);
  const { info: about } = view.cluster;
  const views = { cluster: ClusterView, stacks: StacksView, stock: ResourcesView, playground: LabView };
  const View = views[tab.value];
  const skip = (event: Event) => {
    event.preventDefault();
    main.current?.focus();
  };
  return (
    <ViewStateContext.Provider value={view}>
      <a class="skip" href="#/" onClick={skip}>{msg('skip')}</a>
      <Bar desk={view} />
      <main tabIndex={-1} ref={main}>{about.value || tab.value === 'playground' ? <View /> : <Connecting cluster={view.cluster} />}</main>
    </ViewStateContext.Provider>
  );
}

export function App() {
  if (token.value) return <SignedInApp />;
  return isViewer ? <NeedsKey /> : <SignIn />;
}
