// The confirmations for actions on a whole project.
import { useState } from 'preact/hooks';
import { navigate } from '../app/router';
import { ConfirmForm } from '../components/confirm_form';
import { LoadState } from '../components/page';
import { hrefOf } from '../state/addresses';
import { refreshAfter, useLoad } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { deploy, setOperation } from './operations';
import { NoCheckpoint, Preview, noCheckpointFlag } from './plan';
import { type EditResult, type ProjectSummary, type Source, callOrThrow } from './project_api';
import type { Project } from './project_list';
import { saveDraft } from './source_editor';

const msg = defineMessages({
  restart: ['Restart', 'Reiniciar'],
  stop: ['Stop', 'Detener'],
  start: ['Start', 'Iniciar'],
  remove: ['Remove', 'Borrar'],
  adopt: ['Adopt', 'Adoptar'],
  images: ['Check images', 'Comprobar imágenes'],
  of: ['{action} {name}', '{action} {name}'],
  restartEffect: ['These will restart: {names}.', 'Se reiniciarán: {names}.'],
  stopEffect: ['These will stop, and keep their data: {names}.', 'Se detendrán, y conservarán sus datos: {names}.'],
  startEffect: ['These will start: {names}.', 'Se iniciarán: {names}.'],
  removeEffect: ["These will be removed, with the project's networks, secrets and configs: {names}.", 'Se borrarán, con las redes, los secretos y las configuraciones del proyecto: {names}.'],
  downEffect: ["These will be removed, with the project's networks that nothing else uses: {names}.", 'Se borrarán, con las redes del proyecto que nada más usa: {names}.'],
  keepsData: ['Volumes and their data are kept.', 'Los volúmenes y sus datos se conservan.'],
  outage: ['{name} will be unavailable.', '{name} dejará de estar disponible.'],
  followsGit: ['Its next commit starts it again, unless you pause it or stop following it.', 'Su siguiente commit lo inicia de nuevo, salvo que lo pauses o dejes de seguirlo.'],
  working: ['In progress…', 'En curso…'],
  close: ['Close', 'Cerrar'],
  adoptEffect: ['You can then edit and roll back the project here. Containers that match its files keep running.', 'Después podrás editar y revertir el proyecto aquí. Los contenedores que coinciden con sus archivos siguen en ejecución.'],
  needsFiles: ['{node} has no usable files of this project. Paste or drop them to adopt it, with its data.', '{node} no tiene archivos utilizables de este proyecto. Pégalos o suéltalos para adoptarlo, con sus datos.'],
  provide: ['Provide the files', 'Aportar los archivos'],
  current: ['up to date', 'al día'],
  outdated: ['a newer image exists', 'existe una imagen más nueva'],
  local: ['not from a registry', 'no viene de un registro'],
  pinned: ['pinned to a digest', 'fijada a un digest'],
  unknown: ['unknown', 'desconocido'],
  sameTag: ['This asks the registries whether each tag now names another image. It does not look for newer tags.', 'Esto pregunta a los registros si cada etiqueta apunta ahora a otra imagen. No busca etiquetas más nuevas.'],
  besides: ["The services with a newer image will be replaced. The deployment also applies the project's current files:", 'Se reemplazarán los servicios con una imagen más nueva. El despliegue aplica además los archivos actuales del proyecto:'],
  update: ['Pull and deploy', 'Descargar y desplegar'],
});

export type ProjectAction = 'restart' | 'stop' | 'start' | 'remove' | 'adopt' | 'images';
export const actionLabel = (action: ProjectAction): string => msg(action);

interface Props {
  project: Project;
  close: () => void;
}

function commandOf({ Name, Kind, Workloads = [] }: ProjectSummary, action: 'restart' | 'stop' | 'start' | 'remove', replicasOf: (id: string) => string | number): string {
  if (action === 'remove') return Kind === 'compose' ? `panal compose -p ${shellQuote(Name)} down` : `panal stack rm ${shellQuote(Name)}`;
  const services = Workloads.filter(({ Type }) => Type === 'service').map(({ ID, Name: name }) => (
    action === 'restart' ? `panal service update --force ${shellQuote(name)}` : `panal service scale ${shellQuote(name)}=${action === 'stop' ? 0 : replicasOf(ID)}`
  ));
  return [...(Workloads.some(({ Type }) => Type === 'container') ? [`panal compose -p ${shellQuote(Name)} ${action}`] : []), ...services].join(' && ');
}

function Lifecycle({ project, action, close }: Props & { action: 'restart' | 'stop' | 'start' | 'remove' }) {
  const { cluster } = useViewState();
  const [isWorking, setWorking] = useState(false);
  const [warned, setWarned] = useState<string[]>([]);
  const { Name: name, Kind, Workloads = [], Git } = project;
  const title = msg('of', { action: msg(action), name });
  const replicasOf = (id: string) => cluster.service(id)?.labels?.['panal.stopped-replicas'] ?? cluster.service(id)?.wanted ?? 0;
  const isEnding = action === 'stop' || action === 'remove';
  const execute = async () => {
    setWorking(true);
    const { Warnings = [] } = await callOrThrow<{ Warnings?: string[] }>(cluster.engine, project, action).finally(() => setWorking(false));
    if (Warnings.length && action !== 'remove') return setWarned(Warnings);
    if (action === 'remove') {
      setOperation(name, null);
      saveDraft(name, null);
      navigate('#/');
    }
    return close();
  };
  if (warned.length) {
    return <section class="steps" role="alert"><div class="title"><h3>{title}</h3><button type="button" class="quiet" onClick={close}>{msg('close')}</button></div>{warned.map((text) => <p key={text}>{text}</p>)}</section>;
  }
  const effect = action === 'remove' && Kind === 'compose' ? 'downEffect' : `${action}Effect` as const;
  const effects = [msg(effect, { names: Workloads.map(({ Name }) => Name).join(', ') }), action === 'remove' && msg('keepsData'), isWorking && msg('working')];
  const warnings = [isEnding && msg('outage', { name }), isEnding && Git && msg('followsGit')];
  return (
    <ConfirmForm
      title={title} effects={effects.filter((text) => typeof text === 'string')} warnings={warnings.filter((text) => typeof text === 'string')} submitLabel={title} canCancel={!isWorking}
      command={commandOf(project, action, replicasOf)} execute={() => refreshAfter(execute())} close={close} staysOpen
    />
  );
}

function Adoption({ project, close }: Props) {
  const { engine } = useViewState().cluster;
  const source = useLoad('source', (signal) => callOrThrow<Source>(engine, project, 'source', {}, { signal }), { isOnce: true });
  const needsFiles = Boolean(source.value?.NeedsFiles);
  const preview = useLoad(Boolean(source.value) && !needsFiles && 'preview', (signal) => callOrThrow<EditResult>(engine, project, 'preview', {}, { signal }), { isOnce: true });
  const title = msg('of', { action: msg('adopt'), name: project.Name });
  const execute = () => Promise.resolve(needsFiles ? navigate(hrefOf('projects', project.key, 'source')) : void deploy(engine, project, {}, preview.value ?? {}));
  return (
    <ConfirmForm
      title={title} effects={[needsFiles ? msg('needsFiles', { node: project.Node }) : msg('adoptEffect')]} command={`panal deploy -p ${shellQuote(project.Name)}`}
      submitLabel={needsFiles ? msg('provide') : title} isReady={needsFiles || Boolean(preview.value)} execute={execute} close={close}
    >
      {!needsFiles && <LoadState of={source.value ? preview : source} />}
      {preview.value && <Preview name={project.Name} preview={preview.value} />}
    </ConfirmForm>
  );
}

interface ImageState {
  Service: string;
  Image: string;
  State: 'current' | 'outdated' | 'local' | 'pinned' | 'unknown';
  Message?: string;
}

function ImageCheck({ project, close }: Props) {
  const { engine } = useViewState().cluster;
  const check = useLoad('images', (signal) => callOrThrow<{ Images?: ImageState[] }>(engine, project, 'images', {}, { signal }), { isOnce: true });
  const images = check.value?.Images ?? [];
  const canUpdate = project.Kind !== 'compose' && images.some(({ State }) => State === 'outdated');
  const [skipsCheckpoint, setSkipsCheckpoint] = useState(false);
  const edit = { Pull: true, NoCheckpoint: skipsCheckpoint };
  const preview = useLoad(canUpdate && JSON.stringify(edit), (signal) => callOrThrow<EditResult>(engine, project, 'preview', edit, { signal }), { isOnce: true });
  return (
    <ConfirmForm
      title={msg('images')} effects={[msg('sameTag')]} command={`panal deploy -p ${shellQuote(project.Name)} --pull${skipsCheckpoint ? ` ${noCheckpointFlag}` : ''}`} {...(canUpdate && { submitLabel: msg('update') })}
      isReady={Boolean(preview.value)} execute={() => Promise.resolve(void deploy(engine, project, edit, preview.value ?? {}))} close={close}
    >
      <LoadState of={check} />
      <ul>
        {images.map(({ Service, Image, State, Message }) => (
          <li key={Service}><b>{Service}</b> <code>{Image}</code> <span class={State === 'outdated' ? 'marked' : 'muted'}>{msg(State)}{Message && `: ${Message}`}</span></li>
        ))}
      </ul>
      {canUpdate && project.Kind === 'project' && <NoCheckpoint value={skipsCheckpoint} change={setSkipsCheckpoint} />}
      {canUpdate && <LoadState of={preview} />}
      {preview.value && <><p>{msg('besides')}</p><Preview name={project.Name} preview={preview.value} /></>}
    </ConfirmForm>
  );
}

export function ActionForm({ action, ...props }: Props & { action: ProjectAction }) {
  if (action === 'adopt') return <Adoption {...props} />;
  return action === 'images' ? <ImageCheck {...props} /> : <Lifecycle action={action} {...props} />;
}
