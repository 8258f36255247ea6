// The top bar. On phones, its tabs are at the bottom of the screen.
import { isServedByDaemon, isViewer } from '../api/session';
import { Icon } from '../components/icon';
import { hrefOf } from '../state/addresses';
import { useViewState } from '../state/view_state';
import { defineMessages, language } from '../text/messages';
import { nextTheme, theme } from '../theme/theme';
import { currentSection, sectionTitle, sectionsOf } from './pages';

const msg = defineMessages({
  pages: ['Pages', 'Páginas'],
  search: ['Search', 'Buscar'],
  account: ['Account of {name}', 'Cuenta de {name}'],
  cutOff: ['No connection', 'Sin conexión'],
  language: ['Español', 'English'],
  auto: ['Theme: system', 'Tema: del sistema'],
  light: ['Theme: light', 'Tema: claro'],
  dark: ['Theme: dark', 'Tema: oscuro'],
});

/** Docker gives every swarm this name, so the bar hides it. */
const defaultSwarmName = 'default';

export function Preferences() {
  const other = language.value === 'en' ? 'es' : 'en';
  const themeLabel = msg(theme.value);
  return (
    <>
      <button type="button" class="quiet" data-key="language" lang={other} title={msg('language')} aria-label={msg('language')} onClick={() => { language.value = other; }}>
        {other.toUpperCase()}
      </button>
      <button type="button" class="quiet" title={themeLabel} aria-label={themeLabel} onClick={nextTheme}><Icon of="theme" /></button>
    </>
  );
}

export function Bar({ openSearch }: { openSearch: () => void }) {
  const { cluster } = useViewState();
  const info = cluster.info.value;
  const user = cluster.rights.user.value?.Name;
  return (
    <header class="bar">
      <span class="brand"><Icon of="run" /><b>Panal</b><span class="cut">{info?.name === defaultSwarmName ? '' : info?.name}</span></span>
      <nav class="tabs" aria-label={msg('pages')}>
        {sectionsOf(cluster).map((section) => (
          <a key={section} href={hrefOf(section === 'projects' ? '' : section)} data-label={sectionTitle(section)} aria-current={currentSection() === section ? 'page' : undefined}>
            {sectionTitle(section)}
          </a>
        ))}
      </nav>
      {info && !cluster.feed.live.value && <span class="bad small cut" role="status">{msg('cutOff')}</span>}
      {!isViewer && (
        <button type="button" class="quiet open-search" aria-label={msg('search')} aria-keyshortcuts="Control+K Meta+K" onClick={openSearch}>
          <Icon of="search" /><span>{msg('search')}</span><kbd>Ctrl K</kbd>
        </button>
      )}
      <Preferences />
      {isServedByDaemon && user && <a class="quiet" href="#/account" aria-label={msg('account', { name: user })}><Icon of="user" /><span class="cut">{user}</span></a>}
    </header>
  );
}
