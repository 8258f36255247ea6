// All current problems with their fixes, and the events of the whole cluster.
import { useComputed } from '@preact/signals';
import { Page } from '../components/page';
import { Timeline } from '../history/timeline';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { NoticeButton } from './health_summary';
import { noticesOf } from './notices';
import { ProblemList } from './problems';

const msg = defineMessages({
  title: ['Problems and events', 'Problemas y eventos'],
  projects: ['Projects', 'Proyectos'],
  notes: ['Notes of the last check', 'Notas de la última comprobación'],
});

export function ProblemsPage() {
  const { cluster } = useViewState();
  const notices = useComputed(() => noticesOf(cluster).filter((notice) => !notice.isListed)).value;
  const notes = cluster.status.report.value?.Notes ?? [];
  return (
    <Page title={msg('title')} parent={{ label: msg('projects'), href: '#/' }}>
      <div class="page-body">
        {notices.length > 0 && <section class="halves">{notices.map((notice) => <NoticeButton key={notice.key} notice={notice} opensPage />)}</section>}
        <ProblemList cluster={cluster} />
        <Timeline scope={{}} />
        {notes.length > 0 && <section><h2>{msg('notes')}</h2>{notes.map((note, i) => <p key={i} class="muted">{note}</p>)}</section>}
      </div>
    </Page>
  );
}
