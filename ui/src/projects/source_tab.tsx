// The source of an existing project: an editor, or a read-only view if it is changed elsewhere.
import { LoadState } from '../components/page';
import { useLoad } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { Files } from './files';
import { Item } from './plan';
import { type ProjectSummary, type Source, callOrThrow } from './project_api';
import { SourceEditor, hasDraft, saveDraft } from './source_editor';

const msg = defineMessages({
  exported: ['A stack keeps no file, so this one was generated from the running services. To change the tag of an image, also remove its digest.', 'Un stack no guarda su archivo, así que este se generó a partir de los servicios en ejecución. Para cambiar la etiqueta de una imagen, quita también su digest.'],
  kept: ['This is the text that you have entered here. A stack keeps no file, so save your own copy.', 'Este es el texto que has escrito aquí. Un stack no guarda su archivo, así que guarda tu propia copia.'],
  incomplete: ['A stack file cannot express these settings, so deploying it will change them:', 'Un archivo de stack no puede expresar estos ajustes, así que cambiarán al desplegarlo:'],
  directory: ['The files are in {directory} on {node}.', 'Los archivos están en {directory} en {node}.'],
  git: ['This project follows Git. To change it, push to its repository.', 'Este proyecto sigue a Git. Para cambiarlo, haz push a su repositorio.'],
  plain: ['To edit this project here, adopt it first.', 'Para editar este proyecto aquí, adóptalo primero.'],
  needsFiles: [
    '{node} has no usable files of this project, as after a deployment by Portainer. To adopt it, provide its Compose file and its variables or .env, and deploy. If the Compose file names stack.env, put the variables in a file of that name. Containers that match keep running.',
    '{node} no tiene archivos utilizables de este proyecto, como tras un despliegue de Portainer. Para adoptarlo, aporta su archivo Compose y sus variables o su .env, y despliega. Si el archivo Compose nombra stack.env, pon las variables en un archivo con ese nombre. Los contenedores que coinciden siguen en ejecución.',
  ],
  savedIn: ['The files are saved in {directory}, from which the project was started, so paths such as ./data stay the same.', 'Los archivos se guardan en {directory}, desde donde se inició el proyecto, así que las rutas como ./data no cambian.'],
});

const ignore = () => undefined;

export function SourceTab({ project }: { project: ProjectSummary }) {
  const { engine } = useViewState().cluster;
  const { Name, NodeID = '', Node, Kind, Git, Deployment } = project;
  const target = { Name, NodeID };
  const loaded = useLoad(`${Kind} ${Deployment?.Result === 'open'}`, (signal) => callOrThrow<Source>(engine, target, 'source', {}, { signal }), { ignoresEvents: true });
  const source = loaded.value;
  if (!source) return <LoadState of={loaded} />;
  const notes = (
    <>
      {source.Exported && <p class="muted">{msg(hasDraft(Name) ? 'kept' : 'exported')}</p>}
      {source.NeedsFiles && !Git && <p>{msg('needsFiles', { node: Node })}</p>}
      {source.Directory && <p class="muted small">{msg(source.NeedsFiles ? 'savedIn' : 'directory', { directory: source.Directory, node: Node })}</p>}
      {source.Warnings?.map((text) => <p key={text} class="bad">{text}</p>)}
      {Boolean(source.Plan?.length) && (
        <section role="alert">
          <p class="bad">{msg('incomplete')}</p>
          <ul>{source.Plan?.map((entry) => <Item key={`${entry.kind} ${entry.name}`} entry={entry} project={Name} />)}</ul>
        </section>
      )}
    </>
  );
  if (Git || (Kind === 'compose' && !source.NeedsFiles)) {
    return (
      <div class="source">
        <Files files={source.Files ?? []} edited={[]} isReadOnly fault={undefined} jump={undefined} change={ignore} upload={ignore} />
        <div class="beside"><p>{msg(Git ? 'git' : 'plain')}</p>{notes}</div>
      </div>
    );
  }
  // The text of a stack stays in the editor, because the daemon does not keep it.
  const onDeployed = () => { if (!source.Exported) saveDraft(Name, null); };
  return <SourceEditor target={target} source={source} isSwarm={Kind === 'stack'} onDeployed={onDeployed}>{notes}</SourceEditor>;
}
