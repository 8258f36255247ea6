// The Storage page: volumes, images, checkpoints and backups.
import { FilterField, Page, type Tab, Tabs, tabsOf } from '../components/page';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { Backups, useBackupStatus } from './backups';
import { Checkpoints } from './checkpoints';
import { ClusterVolumes } from './cluster_volumes';
import { Images } from './images';
import { Volumes } from './tables';

const msg = defineMessages({
  title: ['Storage', 'Datos'],
  volumes: ['Volumes', 'Volúmenes'],
  images: ['Images', 'Imágenes'],
  checkpoints: ['Checkpoints', 'Puntos de control'],
  backups: ['Backups', 'Copias de seguridad'],
});

const AllBackups = () => <Backups status={useBackupStatus()} restoresVolumes />;

export function storageTabs({ rights, info }: Cluster): Tab[] {
  const seesAll = rights.has('overview');
  return tabsOf(
    { key: 'volumes', label: msg('volumes'), show: () => <><ClusterVolumes isOptional={seesAll} />{seesAll && <Volumes />}</> },
    seesAll && { key: 'images', label: msg('images'), show: () => <Images /> },
    rights.has('admin') && { key: 'checkpoints', label: msg('checkpoints'), show: () => <Checkpoints /> },
    rights.has('admin') && info.value?.swarm !== 'worker' && { key: 'backups', label: msg('backups'), show: () => <AllBackups /> },
  );
}

export function StoragePage({ tab }: { tab: string }) {
  const { cluster } = useViewState();
  return <Page title={msg('title')} actions={tab !== 'backups' && <FilterField />}><Tabs base={['storage']} tabs={storageTabs(cluster)} current={tab} /></Page>;
}
