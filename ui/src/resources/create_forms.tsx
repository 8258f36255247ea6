// Making a volume, network, secret or config. What is typed into a secret is nowhere but in its field, until it is sent.
import { useRef, useState } from 'preact/hooks';
import { Question } from '../components/confirm_form';
import { useDesk } from '../state/view_state';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { changed } from './use_resource_list';
import type { Kind } from './users';

const say = speak({
  name: ['Name', 'Nombre'],
  content: ['Content', 'Contenido'],
  orFile: ['or from a file', 'o desde un archivo'],
  go: ['Create {name}', 'Crear {name}'],
  secret: ['Services that use this secret read it from a file in /run/secrets. You cannot view or change its content later.', 'Los servicios que usen este secreto lo leen de un archivo en /run/secrets. Después no podrás ver ni cambiar su contenido.'],
  config: ['Services that use this config read it from a file. You can view its content later, but not change it.', 'Los servicios que usen esta configuración la leen de un archivo. Después podrás ver su contenido, pero no cambiarlo.'],
  network: ['Services on this network can reach each other by name, across all nodes.', 'Los servicios de esta red se comunican por nombre, en todos los nodos.'],
  bridge: ['Containers on this network can reach each other by name, on this node only.', 'Los contenedores de esta red se comunican por nombre, solo en este nodo.'],
  volume: ['The volume will be created on {node}, the node that the web UI is connected to. Other nodes create their own when a task needs it.', 'El volumen se creará en {node}, el nodo al que está conectada la interfaz. Los demás nodos crean el suyo cuando una tarea lo necesita.'],
  attachable: ['Allow standalone containers to attach', 'Permitir contenedores independientes'],
  internal: ['Internal (no external access)', 'Interna (sin acceso al exterior)'],
  encrypted: ['Encrypt traffic between nodes', 'Cifrar el tráfico entre nodos'],
  subnet: ['Subnet', 'Subred'],
  anySubnet: ['automatic', 'automática'],
  driver: ['Driver', 'Controlador'],
  options: ['Driver options, one KEY=value per line', 'Opciones del controlador, una CLAVE=valor por línea'],
  badOption: ['"{line}" is not in the form KEY=value.', '"{line}" no tiene la forma CLAVE=valor.'],
});

const switches = ['attachable', 'internal', 'encrypted'] as const;
type Switch = (typeof switches)[number];

function base64(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return btoa(text);
}

interface Props {
  kind: Kind;
  title: string;
  close: () => void;
}

function Entry({ label, value, change, hint = '' }: { label: string; value: string; change: (value: string) => void; hint?: string }) {
  return (
    <label class="line">
      <span>{label}</span>
      <input class="field" value={value} placeholder={hint} autocomplete="off" autocapitalize="off" spellcheck={false} onInput={(event) => change(event.currentTarget.value.trim())} />
    </label>
  );
}

function NewFile({ kind, title, close }: Props & { kind: 'secret' | 'config' }) {
  const { engine } = useDesk().cluster;
  const [name, setName] = useState('');
  const [file, setFile] = useState('');
  const [isFilled, setFilled] = useState(false);
  const text = useRef<HTMLTextAreaElement>(null);
  const chosen = useRef<HTMLInputElement>(null);
  const carryOut = async () => {
    const from = chosen.current?.files?.[0];
    const bytes = from ? new Uint8Array(await from.arrayBuffer()) : new TextEncoder().encode(text.current?.value ?? '');
    await changed(engine.post(`/${kind}s/create`, { Name: name, Labels: {}, Data: base64(bytes) }));
  };
  const choose = () => {
    const found = chosen.current?.files?.[0]?.name ?? '';
    setFile(found);
    if (!name) setName(found);
  };
  return (
    <Question
      title={title} what={[say(kind)]} command={`docker ${kind} create ${name ? quoted(name) : '\u2026'} ${file ? quoted(file) : '-'}`} go={say('go', { name: name || '\u2026' })}
      isReady={name !== '' && (file !== '' || isFilled)} carryOut={carryOut} close={close}
    >
      <Entry label={say('name')} value={name} change={setName} />
      <label class="wide">
        <span>{say('content')}</span>
        <textarea class="field mono" rows={5} ref={text} spellcheck={false} autocapitalize="off" autocomplete="off" disabled={file !== ''} onInput={(event) => setFilled(event.currentTarget.value !== '')} />
      </label>
      <label class="line"><span>{say('orFile')}</span><input type="file" ref={chosen} onChange={choose} /></label>
    </Question>
  );
}

function NewNetwork({ title, close }: Props) {
  const { cluster } = useDesk();
  const isSwarm = cluster.about.value?.swarm === 'manager';
  const [name, setName] = useState('');
  const [subnet, setSubnet] = useState('');
  const [on, setOn] = useState<readonly Switch[]>([]);
  const driver = isSwarm ? 'overlay' : 'bridge';
  const offered = isSwarm ? switches : (['internal'] as const);
  const flags = on.map((one) => (one === 'encrypted' ? '--opt encrypted' : `--${one}`));
  const words = ['docker network create --driver', driver, ...flags, ...(subnet ? ['--subnet', quoted(subnet)] : []), name ? quoted(name) : '\u2026'];
  const carryOut = () => changed(cluster.engine.post('/networks/create', {
    Name: name, Driver: driver, Attachable: on.includes('attachable'), Internal: on.includes('internal'),
    Options: on.includes('encrypted') ? { encrypted: '' } : {}, ...(subnet && { IPAM: { Driver: 'default', Config: [{ Subnet: subnet }] } }),
  }));
  return (
    <Question title={title} what={[say(isSwarm ? 'network' : 'bridge')]} command={words.join(' ')} go={say('go', { name: name || '\u2026' })} isReady={name !== ''} carryOut={carryOut} close={close}>
      <Entry label={say('name')} value={name} change={setName} />
      <Entry label={say('subnet')} value={subnet} change={setSubnet} hint={say('anySubnet')} />
      <div>
        {offered.map((one) => (
          <label key={one} class="tick">
            <input type="checkbox" checked={on.includes(one)} onChange={() => setOn(on.includes(one) ? on.filter((other) => other !== one) : [...on, one])} />
            <span>{say(one)}</span>
          </label>
        ))}
      </div>
    </Question>
  );
}

function NewVolume({ title, close }: Props) {
  const { cluster } = useDesk();
  const [name, setName] = useState('');
  const [driver, setDriver] = useState('local');
  const [text, setText] = useState('');
  const options = text.split('\n').map((line) => line.trim()).filter(Boolean);
  const wrong = options.find((line) => !/^[^=]+=/.test(line));
  const words = ['docker volume create', ...(driver === 'local' ? [] : ['--driver', quoted(driver)]), ...options.map((line) => `--opt ${quoted(line)}`), name ? quoted(name) : '\u2026'];
  const pairs = options.map((line) => [line.replace(/=.*/, ''), line.replace(/^[^=]*=/, '')]);
  const carryOut = () => changed(cluster.engine.post('/volumes/create', { Name: name, Driver: driver, DriverOpts: Object.fromEntries(pairs) }));
  return (
    <Question
      title={title} what={[say('volume', { node: cluster.nodeName(cluster.about.value?.me) })]} warnings={wrong ? [say('badOption', { line: wrong })] : []}
      command={words.join(' ')} go={say('go', { name: name || '\u2026' })} isReady={name !== '' && driver !== '' && !wrong} carryOut={carryOut} close={close}
    >
      <Entry label={say('name')} value={name} change={setName} />
      <Entry label={say('driver')} value={driver} change={setDriver} />
      <label class="wide">
        <span>{say('options')}</span>
        <textarea class="field mono" rows={3} spellcheck={false} autocapitalize="off" placeholder={'type=nfs\no=addr=192.168.1.40,rw\ndevice=:/export'} value={text} onInput={(event) => setText(event.currentTarget.value)} />
      </label>
    </Question>
  );
}

export function Making(props: Props) {
  const { kind } = props;
  if (kind === 'secret' || kind === 'config') return <NewFile {...props} kind={kind} />;
  return kind === 'network' ? <NewNetwork {...props} /> : <NewVolume {...props} />;
}
