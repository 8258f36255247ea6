// The application shell: the top bar, the search and the current page.
import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { AccessCode, NeedsKey } from '../account/access_code';
import { Invitation, SignIn } from '../account/sign_in';
import { ApiClient } from '../api/client';
import { isServedByDaemon, isViewer, token } from '../api/session';
import { Cluster } from '../state/cluster';
import { ViewState, ViewStateContext } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { Bar, Preferences } from './bar';
import { CurrentPage, currentSection } from './pages';
import { path, selection } from './router';
import { Search } from './search';
import { installShortcuts } from './shortcuts';

const msg = defineMessages({
  skip: ['Skip to content', 'Ir al contenido'],
  connecting: ['Connecting to the daemon', 'Conectando con el daemon'],
  cutOff: ['Cannot connect to the daemon', 'No se puede conectar con el daemon'],
});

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
  const isSearching = useSignal(false);
  const openSearch = () => { isSearching.value = !isViewer; };
  const { cluster } = view;
  useEffect(() => () => cluster.stop(), [view]);
  useEffect(() => cluster.watchStatus(), [view]);
  useEffect(() => installShortcuts(view, openSearch), [view]);
  // The side panel of the Nodes page changes the address, but not the page.
  const page = selection.value || isViewer ? 'nodes' : path.value.join('/');
  useLayoutEffect(() => {
    view.reset();
    scrollTo(0, 0);
  }, [page]);
  const skip = (event: Event) => {
    event.preventDefault();
    main.current?.focus();
  };
  const isReady = (cluster.info.value && cluster.rights.isLoaded) || currentSection() === 'playground';
  return (
    <ViewStateContext.Provider value={view}>
      <a class="skip" href="#/" onClick={skip}>{msg('skip')}</a>
      <Bar openSearch={openSearch} />
      <main tabIndex={-1} ref={main}>{isReady ? <CurrentPage /> : <Connecting cluster={cluster} />}</main>
      {isSearching.value && <Search close={() => { isSearching.value = false; }} />}
    </ViewStateContext.Provider>
  );
}

export function App() {
  const [page, invitation = ''] = path.value;
  const isInvited = isServedByDaemon && page === 'invite';
  if (token.value && !isInvited) return <SignedInApp />;
  if (isViewer) return <NeedsKey />;
  return (
    <>
      {isInvited ? <Invitation key={invitation} invitation={invitation} /> : isServedByDaemon ? <SignIn /> : <AccessCode />}
      <div class="corner"><Preferences /></div>
    </>
  );
}
