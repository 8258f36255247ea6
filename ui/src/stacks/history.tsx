// The revisions of a stack. Each shows what it has changed, and offers to return to it.
import { useEffect, useState } from 'preact/hooks';
import { Age } from '../components/age';
import { ConfirmForm } from '../components/confirm_form';
import { refreshAfter, useResourceList } from '../resources/use_resource_list';
import { useViewState } from '../state/view_state';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { Item } from './plan';
import { Progress, useOperation } from './progress';
import { type PlanEntry, type RevisionPlan, diffRevision, previewRollback, rollBack } from './stack_api';

const msg = defineMessages({
  title: ['History', 'Historial'],
  revision: ['Revision {n}', 'Revisión {n}'],
  current: ['current', 'actual'],
  failed: ['failed', 'fallida'],
  restored: ['returned to {n}', 'vuelta a la {n}'],
  ago: ['{t} ago', 'hace {t}'],
  create: ['Created', 'Creado'],
  update: ['Changed', 'Modificado'],
  remove: ['Removed', 'Borrado'],
  willCreate: ['Will be created', 'Se creará'],
  willUpdate: ['Will be updated', 'Se actualizará'],
  willRemove: ['Will be removed', 'Se borrará'],
  since: ['Compared with revision {n}. The revisions in between are no longer kept.', 'Comparada con la revisión {n}. Las revisiones intermedias ya no se conservan.'],
  oldest: ['No earlier revision is kept to compare this one with.', 'No se conserva ninguna revisión anterior con la que comparar esta.'],
  same: ['The stack already equals this revision.', 'El stack ya coincide con esta revisión.'],
  back: ['Roll back to revision {n}', 'Volver a la revisión {n}'],
  volumes: ['Volumes keep their current data. A rollback does not undo a database migration.', 'Los volúmenes conservan sus datos actuales. Volver atrás no deshace una migración de la base de datos.'],
  go: ['Roll back', 'Volver atrás'],
});

interface Revision {
  Number: number;
  Time: string;
  User: string;
  Restored: number;
  Failed: boolean;
  Services: number;
}

type LoadPlan = (stack: string, revision: number) => Promise<RevisionPlan>;

function usePlan(load: LoadPlan, stack: string, revision: number): Partial<RevisionPlan> & { error?: string } {
  const [result, setResult] = useState({});
  useEffect(() => {
    load(stack, revision).then(setResult, (error: unknown) => setResult({ error: error instanceof Error ? error.message : String(error) }));
  }, [stack, revision]);
  return result;
}

const pastHeadings = { create: 'create', update: 'update', remove: 'remove' } as const;
const futureHeadings = { create: 'willCreate', update: 'willUpdate', remove: 'willRemove' } as const;

function Changes({ plan, stack, headings }: { plan: readonly PlanEntry[]; stack: string; headings: typeof pastHeadings | typeof futureHeadings }) {
  return (
    <>
      {Object.entries(headings).map(([act, heading]) => {
        const entries = plan.filter((entry) => entry.act === act);
        return entries.length > 0 && (
          <div key={act}>
            <span class="muted small">{msg(heading)}</span>
            <ul>{entries.map((entry) => <Item key={entry.name} entry={entry} stack={stack} />)}</ul>
          </div>
        );
      })}
    </>
  );
}

interface RollbackProps {
  stack: string;
  revision: number;
  onConfirmed: () => void;
}

function Rollback({ stack, revision, onConfirmed, close }: RollbackProps & { close: () => void }) {
  const { plan, warnings = [], error } = usePlan(previewRollback, stack, revision);
  return (
    <ConfirmForm
      title={msg('back', { n: revision })} effects={[msg(plan?.length === 0 ? 'same' : 'volumes')]} warnings={error ? [error] : warnings} isReady={Boolean(plan?.length)}
      command={`panal stack rollback ${shellQuote(stack)} ${revision}`} submitLabel={msg('go')} execute={() => Promise.resolve(onConfirmed())} close={close}
    >
      {plan && <Changes plan={plan} stack={stack} headings={futureHeadings} />}
    </ConfirmForm>
  );
}

function Diff({ stack, revision, previous }: { stack: string; revision: number; previous: number }) {
  const { plan, error } = usePlan(diffRevision, stack, revision);
  return (
    <>
      {plan && previous !== revision - 1 && <p class="muted">{msg('since', { n: previous })}</p>}
      {plan && <Changes plan={plan} stack={stack} headings={pastHeadings} />}
      {error && <p class="muted">{error}</p>}
    </>
  );
}

/** `previous` is the next older revision in the history, whose numbers may have gaps, or 0 if there is none. */
function Details({ stack, revision, previous, canRestore, onConfirmed }: RollbackProps & { previous: number; canRestore: boolean }) {
  const [isConfirming, setConfirming] = useState(false);
  if (isConfirming) return <Rollback stack={stack} revision={revision} onConfirmed={onConfirmed} close={() => setConfirming(false)} />;
  return (
    <div class="revision-details">
      {previous > 0 || revision === 1 ? <Diff key={previous} stack={stack} revision={revision} previous={previous} /> : <p class="muted">{msg('oldest')}</p>}
      {canRestore && <button type="button" class="button" onClick={() => setConfirming(true)}>{msg('back', { n: revision })}</button>}
    </div>
  );
}

const newestFirst = ({ Revisions }: { Revisions: Revision[] }): Revision[] => [...Revisions].reverse();

export function History({ stack }: { stack: string }) {
  const { cluster } = useViewState();
  const [open, setOpen] = useState(0);
  // The result is kept here, because a rollback can push its own target out of the history.
  const { operation, isWorking, run } = useOperation();
  const restore = (revision: number) => void refreshAfter(run((onLine) => rollBack(stack, revision, onLine)));
  const { rows } = useResourceList(`/panal/stacks/${encodeURIComponent(stack)}/revisions`, true, 5000, newestFirst);
  if (!rows.length) return null;
  return (
    <section class="revisions">
      <h3>{msg('title')}</h3>
      {operation && <Progress kind="rollback" operation={operation} />}
      <ul>
        {rows.map(({ Number: n, Time, User, Restored, Failed, Services }, i) => (
          <li key={n}>
            <button type="button" class="revision" aria-expanded={open === n} onClick={() => setOpen(open === n ? 0 : n)}>
              <b>{msg('revision', { n })}</b>
              <span class={`cut ${Failed ? 'bad' : 'muted'}`}>{[i === 0 && msg('current'), Failed && msg('failed'), Restored > 0 && msg('restored', { n: Restored }), User].filter(Boolean).join(', ')}</span>
              <span class="muted small"><Age since={Date.parse(Time) / 1000} format={(t) => msg('ago', { t })} /></span>
            </button>
            {open === n && <Details stack={stack} revision={n} previous={rows[i + 1]?.Number ?? 0} onConfirmed={() => restore(n)} canRestore={!isWorking && i > 0 && Services > 0 && cluster.rights.has('deploy')} />}
          </li>
        ))}
      </ul>
    </section>
  );
}
