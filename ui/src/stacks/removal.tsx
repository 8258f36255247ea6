// The confirmation form for removing a stack with its services, networks, secrets and configs.
import { useEffect, useState } from 'preact/hooks';
import { ConfirmForm } from '../components/confirm_form';
import { useViewState } from '../state/view_state';
import type { ServiceRow } from '../state/rows';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { remove } from './stack_api';

const msg = defineMessages({
  title: ['Remove {stack}', 'Borrar {stack}'],
  services: ['{n} service will be removed and its tasks will stop: {names}.|{n} services will be removed and their tasks will stop: {names}.', 'Se borrará {n} servicio y se detendrán sus tareas: {names}.|Se borrarán {n} servicios y se detendrán sus tareas: {names}.'],
  rest: ["The stack's networks, secrets and configs will also be removed: {names}.", 'También se borrarán las redes, los secretos y las configuraciones del stack: {names}.'],
  volumes: ['Volumes and their data are kept.', 'Los volúmenes y sus datos se conservan.'],
  go: ['Remove stack', 'Borrar el stack'],
});

interface Named {
  Name?: string;
  Spec?: { Name: string };
}

function useMembers(stack: string): string[] {
  const { cluster } = useViewState();
  const [names, setNames] = useState<string[]>([]);
  useEffect(() => {
    const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.stack.namespace=${stack}`] }));
    const list = (table: string) => cluster.engine.get<Named[]>(`/${table}?filters=${filters}`).catch(() => []);
    void Promise.all(['networks', 'secrets', 'configs'].map(list)).then((all) => setNames(all.flat().map((item) => item.Spec?.Name ?? item.Name ?? '')));
  }, [stack]);
  return names;
}

export function Removal({ stack, services, close, done }: { stack: string; services: readonly ServiceRow[]; close: () => void; done: () => void }) {
  const rest = useMembers(stack);
  const effects = [msg('services', { n: services.length, names: services.map(({ name }) => name).join(', ') })];
  if (rest.length) effects.push(msg('rest', { names: rest.join(', ') }));
  const execute = async () => {
    const warnings: string[] = [];
    const problem = await remove(stack, ({ text, isWarning }) => { if (isWarning) warnings.push(text); });
    if (problem) throw new Error([...warnings, problem.message].join('\n'));
    done();
  };
  return (
    <ConfirmForm
      title={msg('title', { stack })} effects={[...effects, msg('volumes')]} command={`panal stack rm ${shellQuote(stack)}`} submitLabel={msg('go')}
      execute={execute} close={close}
    />
  );
}
