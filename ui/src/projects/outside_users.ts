// Warns before an action on a project takes the network from the containers of others, as behind a VPN.
import { labels } from '../containers/container_list';
import { useNetworkUsers } from '../containers/network_users';
import { defineMessages } from '../text/messages';
import type { ProjectSummary } from './project_api';

const msg = defineMessages({
  users: [
    'Containers outside the project use its network, and may need a restart or a deployment afterwards: {names}.',
    'Hay contenedores de fuera del proyecto que usan su red, y que después pueden necesitar un reinicio o un despliegue: {names}.',
  ],
});

export function useOutsideUsers({ Name, Kind, NodeID = '' }: ProjectSummary, interrupts: (service: string) => boolean) {
  const { names, isReady } = useNetworkUsers(Kind !== 'stack' && NodeID, ({ Labels: owner }, { Labels: user }) => (
    owner?.[labels.project] === Name && user?.[labels.project] !== Name && interrupts(owner[labels.composeService] ?? '')
  ));
  return { warnings: names ? [msg('users', { names })] : [], isReady };
}
