// Describes why a task is pending, for a single node or as a summary of all nodes.
import type { NodeReason, PendingReason } from '../state/rows';
import { defineMessages } from '../text/messages';
import { formatMemory } from '../text/sizes';

const msg = defineMessages({
  down: ['is down', 'está caído'],
  'not-ready': ['is not ready yet', 'todavía no está listo'],
  drained: ['is drained', 'está drenado'],
  paused: ['is paused', 'está en pausa'],
  release: ['needs a newer Panal release', 'necesita una versión más nueva de Panal'],
  platform: ["does not match the image's platform", 'no coincide con la plataforma de la imagen'],
  constraint: ['does not satisfy {what}', 'no cumple {what}'],
  label: ['lacks label {what}', 'no tiene la etiqueta {what}'],
  processors: ['{free} CPUs free, {needed} needed', '{free} CPU libres, se necesitan {needed}'],
  memory: ['{free} free, {needed} needed', '{free} libres, se necesitan {needed}'],
  resource: ['{free} {what} free, {needed} needed', '{free} {what} libres, se necesitan {needed}'],
  replicas: ['has the maximum replicas per node', 'tiene el máximo de réplicas por nodo'],
  port: ['port {what} is in use', 'el puerto {what} está en uso'],
  other: ['cannot run this task', 'no puede ejecutar esta tarea'],
  before: ['Waiting for the previous task to stop on {node}.', 'Esperando a que la tarea anterior se detenga en {node}.'],
  none: ['No suitable node is available.', 'No hay ningún nodo adecuado.'],
  needs: ['No node has {what}.', 'Ningún nodo tiene {what}.'],
  freeMemory: ['{needed} of free memory', '{needed} de memoria libre'],
  and: ['{a} and {b}', '{a} y {b}'],
});

/** Returns "disk=ssd" for the constraint "node.labels.disk==ssd". */
function labelOf(reason: NodeReason): string | undefined {
  const [, key, value] = /^node\.labels\.([^=!]+)==(.*)$/.exec(reason.what ?? '') ?? [];
  return key && `${key}=${value}`;
}

export function describeNodeReason(reason: NodeReason): string {
  const label = labelOf(reason);
  const { what, free, needed } = reason;
  switch (reason.reason) {
    case 'constraint':
      return label ? msg('label', { what: label }) : msg('constraint', { what });
    case 'memory':
      return msg('memory', { free: formatMemory(free), needed: formatMemory(needed) });
    case 'processors': case 'resource':
      return msg(reason.reason, { what, free: free ?? 0, needed });
    case 'port': case 'down': case 'not-ready': case 'drained': case 'paused': case 'release': case 'platform': case 'replicas':
      return msg(reason.reason, { what });
    default:
      return reason.text ?? what ?? msg('other');
  }
}

/** Returns a sentence such as "No node has disk=ssd and 2 GB of free memory." */
export function describePendingReason(pending: PendingReason | undefined, nodeName: (id: string | undefined) => string): string {
  if (pending?.text) return pending.text;
  if (pending?.code === 'task-before') return msg('before', { node: nodeName(pending.node) });
  const nodes = pending?.nodes ?? [];
  const label = nodes.map(labelOf).find(Boolean);
  const lacksMemory = nodes.find((reason) => reason.reason === 'memory');
  const needs = [label, lacksMemory && msg('freeMemory', { needed: formatMemory(lacksMemory.needed) })].filter((item) => item !== undefined);
  if (!needs.length) return msg('none');
  return msg('needs', { what: needs.length > 1 ? msg('and', { a: needs[0], b: needs[1] }) : needs[0] });
}
