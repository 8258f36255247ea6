// Explains how to add a node. The join token is a secret, so the panel shows only the command that prints it.
import { Command } from '../components/command';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  title: ['Add a node', 'Agregar un nodo'],
  init: ['This server is in no swarm yet. Create one first:', 'Este servidor todavía no está en un swarm. Crea uno primero:'],
  ssh: ['Run this on a manager. It installs Panal on the machine over SSH and joins it:', 'Ejecuta esto en un manager. Instala Panal en la máquina por SSH y la une al swarm:'],
  byHand: ['Without SSH', 'Sin SSH'],
  what: ['Run this on a manager to print the join command:', 'Ejecuta esto en un manager para obtener el comando de unión:'],
  then: ['Run the printed command on the new machine, with Panal already running. The node then appears here.', 'Ejecuta ese comando en la máquina nueva, con Panal ya en marcha. El nodo aparecerá aquí.'],
  manager: ['To add a manager', 'Para agregar un manager'],
  odd: ['Use three or five managers: more than half of them must be reachable.', 'Usa tres o cinco managers: más de la mitad debe estar accesible.'],
});

export function JoinPanel() {
  const isAlone = useViewState().cluster.info.value?.swarm === 'none';
  return (
    <div class="detail">
      <h2 tabIndex={-1}><span>{msg('title')}</span></h2>
      {isAlone && <section><p>{msg('init')}</p><Command line="panal swarm init" /></section>}
      <section>
        <p>{msg('ssh')}</p>
        <Command line="panal node add USER@HOST" />
      </section>
      <section>
        <h3>{msg('byHand')}</h3>
        <p>{msg('what')}</p>
        <Command line="panal swarm join-token worker" />
        <p>{msg('then')}</p>
      </section>
      <section>
        <h3>{msg('manager')}</h3>
        <Command line="panal node add --role manager USER@HOST" />
        <Command line="panal swarm join-token manager" />
        <p class="muted">{msg('odd')}</p>
      </section>
    </div>
  );
}
