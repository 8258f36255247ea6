// The table of the projects' checkpoints, and of their data that was set aside.
import { Ago } from '../components/age';
import { LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { type DataSet, callOrThrow } from '../projects/project_api';
import { refreshAfter, useLoad } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { formatSize } from '../text/sizes';

const msg = defineMessages({
  title: ['Checkpoints and data that was set aside', 'Puntos de control y datos apartados'],
  project: ['Project', 'Proyecto'],
  node: ['Node', 'Nodo'],
  kind: ['Kind', 'Tipo'],
  created: ['Created', 'Creación'],
  size: ['Size', 'Tamaño'],
  mounts: ['Mounts', 'Montajes'],
  checkpoint: ['Checkpoint', 'Punto de control'],
  'before-failure': ['Checkpoint from before a failure', 'Punto de control anterior a un fallo'],
  'set-aside': ['Set aside', 'Datos apartados'],
  none: ['None. A deployment takes a checkpoint before it gives a container another image.', 'Ninguno. Un despliegue crea un punto de control antes de cambiar la imagen de un contenedor.'],
  note: ["A checkpoint expires after seven days. Data that was set aside stays until you remove it. To return to either, open the project's Revisions, or undo its restore under Backups.", 'Un punto de control caduca a los siete días. Los datos apartados se conservan hasta que los borres. Para volver a ellos, abre las Revisiones del proyecto, o deshaz su restauración en Copias.'],
  removal: ['This permanently deletes {size} on {node}, which is a copy of {mounts}. The live data stays.', 'Esto borra de forma permanente {size} en {node}, que son una copia de {mounts}. Los datos en uso se conservan.'],
  noRollback: ['A rollback can no longer return this data.', 'Volver atrás ya no podrá recuperar estos datos.'],
  onlyCopy: ['It may have the only copy of some writes.', 'Puede contener la única copia de algunas escrituras.'],
  go: ['Remove {id}', 'Borrar {id}'],
});

export function Checkpoints() {
  const { engine } = useViewState().cluster;
  const list = useLoad('data', (signal) => callOrThrow<{ Data: DataSet[]; Warnings: string[] }>(engine, { Name: '' }, 'data', {}, { signal }), { ignoresEvents: true });
  if (!list.value) return <LoadState of={list} />;
  const rows = list.value.Data.map(({ Project, NodeID, Node, ID, Kind, Time, Size, Mounts }): Row => ({
    key: `${NodeID} ${Project} ${ID}`,
    text: [Project, Node, ID, msg(Kind), ...Mounts].join(' '),
    cells: [
      <b>{Project}</b>,
      Node,
      <code class="whole">{ID}</code>,
      msg(Kind),
      <span class="whole"><Ago since={secondsOf(Time)} /></span>,
      <span class="whole">{formatSize(Size)}</span>,
      <div>{Mounts.map((mount) => <div key={mount}>{mount}</div>)}</div>,
    ],
    order: [Project, Node, ID, msg(Kind), secondsOf(Time), Size],
    removal: {
      title: `${Project} ${ID}`, effects: [msg('removal', { size: formatSize(Size), node: Node, mounts: Mounts.join(', ') })], warnings: [msg(Kind === 'set-aside' ? 'onlyCopy' : 'noRollback')],
      command: `panal stack data rm ${shellQuote(Project)} ${shellQuote(ID)}`, submitLabel: msg('go', { id: ID }),
      execute: () => refreshAfter(callOrThrow(engine, { Name: Project, NodeID }, 'remove-data', { ID })),
    },
  }));
  const headings = [msg('project'), msg('node'), 'ID', msg('kind'), msg('created'), msg('size'), msg('mounts')];
  return (
    <Table title={msg('title')} headings={headings} rows={rows} empty={msg('none')} note={msg('note')} right="admin">
      <LoadState of={list} />
      {list.value.Warnings.map((text) => <p key={text} class="bad small">{text}</p>)}
    </Table>
  );
}
