// The Settings page: users, alerts, Git sources, networks, secrets and configs, and the audit log.
import { FilterField, Page, type Tab, Tabs, tabsOf } from '../components/page';
import { GitSources } from '../projects/git';
import { Networks, SwarmFiles } from '../resources/tables';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { Alerts } from './alerts';
import { AuditLog } from './audit_log';
import { Users } from './users';

const msg = defineMessages({
  title: ['Settings', 'Ajustes'],
  users: ['Users', 'Usuarios'],
  alerts: ['Alerts', 'Alertas'],
  git: ['Git sources', 'Fuentes Git'],
  networks: ['Networks', 'Redes'],
  secrets: ['Secrets and configs', 'Secretos y configuraciones'],
  audit: ['Audit log', 'Auditoría'],
});

export function settingsTabs({ rights, info }: Cluster): Tab[] {
  const swarm = info.value?.swarm;
  const administers = rights.has('admin') && swarm !== 'worker';
  return tabsOf(
    administers && { key: 'users', label: msg('users'), show: () => <Users /> },
    administers && { key: 'alerts', label: msg('alerts'), show: () => <Alerts /> },
    (administers || swarm === 'manager') && { key: 'git', label: msg('git'), show: () => <GitSources /> },
    { key: 'networks', label: msg('networks'), show: () => <Networks /> },
    swarm === 'manager' && { key: 'secrets', label: msg('secrets'), show: () => <><SwarmFiles kind="secret" /><SwarmFiles kind="config" /></> },
    rights.has('admin') && { key: 'audit', label: msg('audit'), show: () => <AuditLog /> },
  );
}

export function SettingsPage({ tab }: { tab: string }) {
  const { cluster } = useViewState();
  return <Page title={msg('title')} actions={<FilterField />}><Tabs base={['settings']} tabs={settingsTabs(cluster)} current={tab} /></Page>;
}
