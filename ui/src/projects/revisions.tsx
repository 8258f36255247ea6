// The revisions of a project. Each shows what it has changed, and offers to return to it.
import { useState } from 'preact/hooks';
import type { ApiClient } from '../api/client';
import { Ago } from '../components/age';
import { ConfirmForm } from '../components/confirm_form';
import { Checkbox } from '../components/fields';
import { LoadState } from '../components/page';
import { useLoad, useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { isBusy, rollBack } from './operations';
import { Plan, Preview } from './plan';
import { type EditResult, type ProjectSummary, callOrThrow, stackPath } from './project_api';

const msg = defineMessages({
  revision: ['Revision {n}', 'Revisión {n}'],
  current: ['current', 'actual'],
  failed: ['failed', 'fallida'],
  restored: ['returned to {n}', 'vuelta a la {n}'],
  none: ['There are no revisions yet. Each deployment adds one.', 'Todavía no hay revisiones. Cada despliegue agrega una.'],
  since: ['Compared with revision {n}. The revisions in between are no longer kept.', 'Comparada con la revisión {n}. Las revisiones intermedias ya no se conservan.'],
  oldest: ['No earlier revision is kept to compare this one with.', 'No se conserva ninguna revisión anterior con la que comparar esta.'],
  back: ['Roll back to revision {n}', 'Volver a la revisión {n}'],
  volumes: ['Volumes keep their current data. A rollback does not undo a database migration.', 'Los volúmenes conservan sus datos actuales. Volver atrás no deshace una migración de la base de datos.'],
  withData: ['Also return the data of revision {n}', 'Recuperar también los datos de la revisión {n}'],
  setAside: ['Data that is set aside appears under Storage, Checkpoints.', 'Los datos que se apartan aparecen en Datos, Puntos de control.'],
  backToData: ['Return to the earlier data of revision {n}', 'Volver a los datos anteriores de la revisión {n}'],
  go: ['Roll back', 'Volver atrás'],
  goWithData: ['Roll back with the data', 'Volver atrás con los datos'],
});

interface Revision {
  Number: number;
  Time: string;
  User: string;
  Restored: number;
  Failed: boolean;
  Services: number;
}

const readDiff = async (engine: ApiClient, Name: string, From: number, To: number, signal: AbortSignal) => (
  (await callOrThrow<EditResult>(engine, { Name }, 'diff', { From, To }, { signal })).Plan ?? []
);

const planAtHome = (engine: ApiClient, Name: string, To: number, Data: boolean, signal: AbortSignal) => callOrThrow<EditResult>(engine, { Name }, 'preview', { To, Data }, { signal });

/** The home plans for its containers and files as they are now. The revisions say the rest. */
async function previewRollback(engine: ApiClient, { Name, Kind }: ProjectSummary, latest: number, To: number, returnsData: boolean, signal: AbortSignal): Promise<EditResult> {
  const [diff, { Warnings = [] }, atHome] = await Promise.all([
    readDiff(engine, Name, latest, To, signal),
    engine.post<{ Warnings?: string[] }>(stackPath(Name, `rollback?revision=${To}&dry-run=1`)),
    Kind === 'project' ? planAtHome(engine, Name, To, returnsData, signal) : {} as EditResult,
  ]);
  const plan = atHome.Plan ? [...atHome.Plan, ...diff.filter(({ kind }) => kind !== 'container')] : diff;
  return { ...atHome, Plan: plan, Warnings: [...atHome.Warnings ?? [], ...Warnings] };
}

function Rollback({ project, revision, latest, close }: { project: ProjectSummary; revision: number; latest: number; close: () => void }) {
  const { Name: name } = project;
  const { engine } = useViewState().cluster;
  const isCurrent = revision === latest;
  const [returnsData, setReturnsData] = useState(isCurrent);
  const [isOffered, setOffered] = useState(false);
  const preview = useLoad(`${latest} ${revision} ${returnsData}`, (signal) => previewRollback(engine, project, latest, revision, returnsData, signal), { isOnce: true });
  // The checkbox keeps its place and the focus while the other plan loads.
  if (preview.value?.CanReturnData && !isCurrent && !isOffered) setOffered(true);
  return (
    <ConfirmForm
      title={msg(isCurrent ? 'backToData' : 'back', { n: revision })} effects={[msg(returnsData ? 'setAside' : 'volumes')]} isReady={Boolean(preview.value)}
      command={`panal stack rollback ${returnsData ? '--data ' : ''}${shellQuote(name)} ${revision}`} submitLabel={msg(returnsData ? 'goWithData' : 'go')}
      execute={() => Promise.resolve(void rollBack(engine, project, revision, returnsData, preview.value ?? {}))} close={close}
    >
      {isOffered && <Checkbox value={returnsData} change={setReturnsData}>{msg('withData', { n: revision })}</Checkbox>}
      <LoadState of={preview} />
      {preview.value && <Preview name={name} preview={preview.value} />}
    </ConfirmForm>
  );
}

function Diff({ name, revision, previous }: { name: string; revision: number; previous: number }) {
  const { engine } = useViewState().cluster;
  const diff = useLoad(`${previous} ${revision}`, (signal) => readDiff(engine, name, previous, revision, signal), { isOnce: true });
  return (
    <>
      {previous !== revision - 1 && <p class="muted">{msg('since', { n: previous })}</p>}
      <LoadState of={diff} />
      <Plan plan={diff.value ?? []} project={name} isPast />
    </>
  );
}

/** `previous` is the next older revision in the history, whose numbers may have gaps, or 0 if there is none. */
function Details({ project, revision, previous, latest, canRestore }: { project: ProjectSummary; revision: number; previous: number; latest: number; canRestore: boolean }) {
  const [isConfirming, setConfirming] = useState(false);
  const { engine } = useViewState().cluster;
  // The current revision has earlier data after an undo or a rollback in which the data has stayed.
  const isCurrent = revision === latest;
  const asksHome = canRestore && isCurrent && project.Kind === 'project';
  const atHome = useLoad(asksHome && String(revision), (signal) => planAtHome(engine, project.Name, revision, false, signal), { isOnce: true });
  if (isConfirming) return <Rollback project={project} revision={revision} latest={latest} close={() => setConfirming(false)} />;
  return (
    <div class="revision-details">
      {previous > 0 || revision === 1 ? <Diff name={project.Name} revision={revision} previous={previous} /> : <p class="muted">{msg('oldest')}</p>}
      {atHome.error && <LoadState of={atHome} />}
      {(isCurrent ? atHome.value?.CanReturnData : canRestore) && (
        <button type="button" class="button" onClick={() => setConfirming(true)}>{msg(isCurrent ? 'backToData' : 'back', { n: revision })}</button>
      )}
    </div>
  );
}

export function Revisions({ project, mayChange }: { project: ProjectSummary; mayChange: boolean }) {
  const { Name: name } = project;
  const [open, setOpen] = useState(0);
  const history = useResource<{ Revisions: Revision[] }>(stackPath(name, 'revisions'), { pollMs: 5000 });
  const rows = [...history.value?.Revisions ?? []].reverse();
  if (history.status === 404 || (history.value && !rows.length)) return <p class="empty muted">{msg('none')}</p>;
  return (
    <section class="revisions">
      <LoadState of={history} />
      <ul>
        {rows.map(({ Number: n, Time, User, Restored, Failed, Services }, i) => (
          <li key={n}>
            <button type="button" class="revision" aria-expanded={open === n} onClick={() => setOpen(open === n ? 0 : n)}>
              <b>{msg('revision', { n })}</b>
              <span class={`cut ${Failed ? 'bad' : 'muted'}`}>{[i === 0 && msg('current'), Failed && msg('failed'), Restored > 0 && msg('restored', { n: Restored }), User].filter(Boolean).join(', ')}</span>
              <span class="muted small"><Ago since={secondsOf(Time)} /></span>
            </button>
            {open === n && <Details project={project} revision={n} previous={rows[i + 1]?.Number ?? 0} latest={rows[0]?.Number ?? 0} canRestore={mayChange && !isBusy(name) && Services > 0} />}
          </li>
        ))}
      </ul>
    </section>
  );
}
