// Taking a stack away: its services first, then what only they used.
import { useEffect, useState } from 'preact/hooks';
import { Question } from '../components/confirm_form';
import { useDesk } from '../state/view_state';
import type { ServiceRow } from '../state/rows';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { remove } from './stack_api';

const say = speak({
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
  const { cluster } = useDesk();
  const [names, setNames] = useState<string[]>([]);
  useEffect(() => {
    const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.stack.namespace=${stack}`] }));
    const ask = (table: string) => cluster.engine.get<Named[]>(`/${table}?filters=${filters}`).catch(() => []);
    void Promise.all(['networks', 'secrets', 'configs'].map(ask)).then((all) => setNames(all.flat().map((one) => one.Spec?.Name ?? one.Name ?? '')));
  }, [stack]);
  return names;
}

export function Removal({ stack, services, close, done }: { stack: string; services: readonly ServiceRow[]; close: () => void; done: () => void }) {
  const rest = useMembers(stack);
  const what = [say('services', { n: services.length, names: services.map(({ name }) => name).join(', ') })];
  if (rest.length) what.push(say('rest', { names: rest.join(', ') }));
  const carryOut = async () => {
    const warnings: string[] = [];
    const fault = await remove(stack, ({ text, isWarning }) => { if (isWarning) warnings.push(text); });
    if (fault) throw new Error([...warnings, fault.message].join('\n'));
    done();
  };
  return (
    <Question
      title={say('title', { stack })} what={[...what, say('volumes')]} command={`docker stack rm ${quoted(stack)}`} go={say('go')}
      carryOut={carryOut} close={close}
    />
  );
}
