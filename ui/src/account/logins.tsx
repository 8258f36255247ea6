// The table of logins: a user's own, or those of all users.
import { Ago } from '../components/age';
import { type Row, Table } from '../components/table';
import { refreshAfter } from '../state/use_resource';
import { secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';

const msg = defineMessages({
  title: ['Logins', 'Sesiones'],
  user: ['User', 'Usuario'],
  browser: ['Browser', 'Navegador'],
  address: ['Address', 'Dirección'],
  since: ['Signed in', 'Inicio'],
  current: ['this browser', 'este navegador'],
  effect: ['That browser is signed out at once, and its terminals close.', 'Ese navegador se desconecta de inmediato, y sus terminales se cierran.'],
  go: ['End the login', 'Terminar la sesión'],
});

export interface Login {
  ID: string;
  User: string;
  CreatedAt: string;
  Address: string;
  /** The User-Agent. */
  Browser: string;
  Current?: boolean;
}

/** Each User-Agent also names those that follow its own. */
const browsers = ['Edg', 'Firefox', 'Chrome', 'Safari'];
const systems = ['Android', 'iPhone', 'iPad', 'Windows', 'Mac', 'Linux'];

function describeBrowser(agent: string): string {
  const names = [browsers, systems].flatMap((all) => all.find((name) => agent.includes(name)) ?? []);
  return names.join(', ').replace('Edg', 'Edge') || agent;
}

export function Logins({ logins, end }: { logins: readonly Login[]; end: (id: string) => Promise<unknown> }) {
  const rows = logins.map(({ ID, User, CreatedAt, Address, Browser, Current }): Row => ({
    key: ID,
    text: `${User} ${Address} ${Browser}`,
    cells: [User, <span title={Browser}>{describeBrowser(Browser)} {Current && <span class="muted">({msg('current')})</span>}</span>, Address, <Ago since={secondsOf(CreatedAt)} />],
    ...(!Current && {
      removal: { title: `${User}, ${Address}`, effects: [msg('effect')], command: `panal user logout ${shellQuote(User)} ${ID}`, submitLabel: msg('go'), execute: () => refreshAfter(end(ID)) },
    }),
  }));
  return <Table title={msg('title')} headings={[msg('user'), msg('browser'), msg('address'), msg('since')]} rows={rows} right={null} />;
}
