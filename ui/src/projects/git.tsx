// Projects that follow Git: the form that adds a repository, a project's state, and the table of repositories.
import { useState } from 'preact/hooks';
import { Command } from '../components/command';
import { ConfirmForm } from '../components/confirm_form';
import { Entry } from '../components/fields';
import { LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { hrefOf } from '../state/addresses';
import { privateSwarmAddress } from '../state/rows';
import { refreshAfter, useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { commitUrl } from './commit_url';
import { Output } from './progress';
import type { ProjectSummary } from './project_api';

const states = {
  current: ['up to date', 'al día'],
  pending: ['pending', 'pendiente'],
  deploying: ['deploying', 'desplegando'],
  failed: ['failed', 'falló'],
  waiting: ['waiting', 'en espera'],
  question: ['needs an answer', 'necesita una respuesta'],
  paused: ['paused', 'en pausa'],
  changed: ['changed outside Git', 'modificado fuera de Git'],
  gone: ['no longer in the repository', 'ya no está en el repositorio'],
} as const;
const describeState = defineMessages<keyof typeof states>(states);
const stateText = (state: string): string => (Object.hasOwn(states, state) ? describeState(state as keyof typeof states) : state);

const msg = defineMessages({
  follow: ['Follow a repository', 'Seguir un repositorio'],
  address: ['Address', 'Dirección'],
  token: ['Access token', 'Token de acceso'],
  name: ['Project name', 'Nombre del proyecto'],
  optional: ['optional', 'opcional'],
  format: ['Add #BRANCH:DIRECTORY to select a branch and a directory. With apps/*, each matching directory becomes a project.', 'Agrega #RAMA:DIRECTORIO para elegir una rama y un directorio. Con apps/*, cada directorio que coincida será un proyecto.'],
  effect: ['Panal deploys the repository now and after each push, and undoes a deployment that fails. Anyone who can push to it can run anything on your servers.', 'Panal despliega el repositorio ahora y tras cada push, y deshace un despliegue que falle. Quien pueda hacer push puede ejecutar cualquier cosa en tus servidores.'],
  createsSwarm: ['This server becomes a private swarm, which opens no port. Its containers keep running.', 'Este servidor pasa a ser un swarm privado, que no abre ningún puerto. Sus contenedores siguen en ejecución.'],
  addKey: ['Add this deploy key to the repository, and try again:', 'Agrega esta clave de despliegue al repositorio, y vuelve a intentarlo:'],
  go: ['Follow and deploy', 'Seguir y desplegar'],
  title: ['Git sources', 'Fuentes Git'],
  none: ['No repository is followed.', 'No se sigue ningún repositorio.'],
  commit: ['Commit', 'Commit'],
  projects: ['Projects', 'Proyectos'],
  state: ['Git: {state}', 'Git: {state}'],
  sync: ['Check now', 'Comprobar ahora'],
  syncEffect: ['All repositories are polled now, and their new commits are deployed.', 'Se consultan ahora todos los repositorios, y se despliegan sus commits nuevos.'],
  redeploy: ['Deploy the commit again', 'Volver a desplegar el commit'],
  redeployEffect: ['The latest commit is deployed, which replaces changes made outside Git.', 'Se despliega el último commit, que reemplaza los cambios hechos fuera de Git.'],
  pause: ['Pause', 'Pausar'],
  pauseEffect: ['New commits are not deployed until you resume. What runs keeps running.', 'Los commits nuevos no se despliegan hasta que reanudes. Lo que está en ejecución sigue así.'],
  resume: ['Resume', 'Reanudar'],
  resumeEffect: ['The latest commit and all later ones are deployed.', 'Se despliegan el último commit y todos los siguientes.'],
  remove: ['Stop following', 'Dejar de seguir'],
  removeEffect: ['No further commit is deployed. What runs keeps running.', 'No se despliega ningún commit más. Lo que está en ejecución sigue así.'],
});

interface GitStatus {
  Sources: { ID: string; Address: string; Commit: string; Error: string; Paused: boolean }[];
  Projects: { Name: string; Stack: string; Source: string; State: string; Questions?: string[]; Output?: string }[];
  Hold: string;
}

const privateSwarm = { ListenAddr: '0.0.0.0:2377', AdvertiseAddr: privateSwarmAddress };

export function CommitLink({ address, commit }: { address: string; commit: string | undefined }) {
  const url = commit && commitUrl(address, commit);
  const text = <code>{commit?.slice(0, 7)}</code>;
  return url ? <a href={url} target="_blank" rel="noreferrer">{text}</a> : text;
}

export function FollowForm({ close }: { close: () => void }) {
  const { engine, info } = useViewState().cluster;
  const [Address, setAddress] = useState('');
  const [Token, setToken] = useState('');
  const [Name, setName] = useState('');
  const [publicKey, setPublicKey] = useState('');
  const [needsSwarm, setNeedsSwarm] = useState(info.value?.swarm === 'none');
  const follow = async () => {
    if (needsSwarm) await engine.post('/swarm/init', privateSwarm);
    setNeedsSwarm(false);
    const { Error: error, PublicKey = '' } = await engine.post<{ Error?: string; PublicKey?: string }>('/panal/git/sources', { Address, Token, Options: { Name } });
    setPublicKey(PublicKey);
    if (error) throw new Error(error);
  };
  const command = ['panal deploy --follow', Address ? shellQuote(Address) : '\u2026', Name && `-p ${shellQuote(Name)}`, Token && '--token-file FILE'].filter(Boolean).join(' ');
  return (
    <ConfirmForm
      title={msg('follow')} effects={[msg('effect'), ...(needsSwarm ? [msg('createsSwarm')] : [])]} command={command} submitLabel={msg('go')} isReady={Address !== ''}
      execute={() => refreshAfter(follow())} close={close}
    >
      <Entry label={msg('address')} value={Address} change={setAddress} hint="https://git.example.org/me/home.git" />
      <p class="muted small">{msg('format')}</p>
      <Entry label={msg('token')} value={Token} change={setToken} hint={msg('optional')} isSecret keepsSpaces={false} />
      <Entry label={msg('name')} value={Name} change={setName} hint={msg('optional')} />
      {publicKey && <div><p>{msg('addKey')}</p><Command line={publicKey.trim()} /></div>}
    </ConfirmForm>
  );
}

type GitAction = 'sync' | 'redeploy' | 'pause' | 'resume' | 'remove';

function GitForm({ action, target = '', questions = [], close }: { action: GitAction; target?: string; questions?: string[] | undefined; close: () => void }) {
  const { engine } = useViewState().cluster;
  return (
    <ConfirmForm
      title={msg(action)} effects={[msg(`${action}Effect`)]} warnings={questions} command={`panal git ${action === 'remove' ? 'rm' : action} ${target && shellQuote(target)}`.trim()}
      submitLabel={msg(action)} execute={() => refreshAfter(engine.post(`/panal/git/${action}`, { Target: target, Accepted: questions }))} close={close}
    />
  );
}

export function GitPanel({ name, git }: { name: string; git: NonNullable<ProjectSummary['Git']> }) {
  const { rights } = useViewState().cluster;
  const [action, setAction] = useState<GitAction>();
  const status = useResource<GitStatus>('/panal/git?quick=1', { pollMs: 5000, ignoresEvents: true }).value;
  const { Name = name, Questions, Output: output = '' } = status?.Projects.find(({ Stack }) => Stack === name) ?? {};
  const isBad = ['failed', 'waiting', 'question', 'gone'].includes(git.State);
  const actions = ['sync', 'redeploy', git.State === 'paused' ? 'resume' : 'pause', 'remove'] as const;
  return (
    <section class={`steps ${isBad ? 'is-failed' : ''}`}>
      <div class="title">
        <h3>{msg('state', { state: stateText(git.State) })}</h3>
        <div>{rights.has('admin') && actions.map((item) => <button key={item} type="button" class="quiet" aria-expanded={action === item} onClick={() => setAction(item)}>{msg(item)}</button>)}</div>
      </div>
      <p class="muted">{git.Address} <CommitLink address={git.Address} commit={git.Commit} /></p>
      {[git.Message, status?.Hold].map((text) => text && <p key={text} class={`fault ${isBad ? 'bad' : ''}`}>{text}</p>)}
      <Output text={output} />
      {action && <GitForm key={action} action={action} target={action === 'sync' ? '' : Name} questions={action === 'redeploy' ? Questions : []} close={() => setAction(undefined)} />}
    </section>
  );
}

export function GitSources() {
  const isManager = useViewState().cluster.info.value?.swarm === 'manager';
  const status = useResource<GitStatus>(isManager && '/panal/git?quick=1', { pollMs: 5000 });
  const { Sources = [], Projects = [], Hold } = status.value ?? {};
  const formOf = (action: GitAction, target = '') => ({ label: msg(action), show: (_: string, close: () => void) => <GitForm action={action} target={target} close={close} /> });
  const rows = Sources.map(({ ID, Address, Commit, Error: error, Paused }): Row => ({
    key: ID,
    text: Address,
    cells: [
      <>{Address} {Paused && <span class="muted">({stateText('paused')})</span>}{error && <div class="bad small">{error}</div>}</>,
      <CommitLink address={Address} commit={Commit} />,
      <div>{Projects.filter(({ Source }) => Source === ID).map(({ Name, Stack, State }) => <div key={Name}><a href={hrefOf('projects', Stack || Name)}>{Name}</a> <span class="muted">{stateText(State)}</span></div>)}</div>,
    ],
    forms: [formOf(Paused ? 'resume' : 'pause', ID), formOf('remove', ID)],
  }));
  const forms = [{ label: msg('follow'), show: (_: string, close: () => void) => <FollowForm close={close} /> }, ...(rows.length ? [formOf('sync')] : [])];
  return (
    <Table title={msg('title')} headings={[msg('address'), msg('commit'), msg('projects')]} rows={rows} forms={forms} right="admin" empty={msg('none')}>
      {isManager && <LoadState of={status} />}
      {Hold && <p class="bad">{Hold}</p>}
    </Table>
  );
}
