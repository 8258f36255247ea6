// Why no node takes a task, in words: of one node, and of all in one sentence.
import type { NodeReason, Why } from '../state/rows';
import { number, speak } from '../text/messages';
import { bytesInWords } from './format';

const say = speak({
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

const memory = (bytes = 0): string => {
  const [value, unit] = bytesInWords(bytes);
  return `${number(value)} ${unit}`;
};

/** "disk=ssd" of "node.labels.disk==ssd". */
function labelOf(reason: NodeReason): string | undefined {
  const [, key, value] = /^node\.labels\.([^=!]+)==(.*)$/.exec(reason.what ?? '') ?? [];
  return key && `${key}=${value}`;
}

export function reasonInWords(reason: NodeReason): string {
  const label = labelOf(reason);
  const { what, free, needed } = reason;
  switch (reason.reason) {
    case 'constraint':
      return label ? say('label', { what: label }) : say('constraint', { what });
    case 'memory':
      return say('memory', { free: memory(free), needed: memory(needed) });
    case 'processors': case 'resource':
      return say(reason.reason, { what, free: free ?? 0, needed });
    case 'port': case 'down': case 'not-ready': case 'drained': case 'paused': case 'release': case 'platform': case 'replicas':
      return say(reason.reason, { what });
    default:
      return reason.text ?? what ?? say('other');
  }
}

/** "No node has disk=ssd and 2 GB free." */
export function needInWords(why: Why | undefined, nodeName: (id: string | undefined) => string): string {
  if (why?.text) return why.text;
  if (why?.code === 'task-before') return say('before', { node: nodeName(why.node) });
  const nodes = why?.nodes ?? [];
  const label = nodes.map(labelOf).find(Boolean);
  const short = nodes.find((reason) => reason.reason === 'memory');
  const needs = [label, short && say('freeMemory', { needed: memory(short.needed) })].filter((one) => one !== undefined);
  if (!needs.length) return say('none');
  return say('needs', { what: needs.length > 1 ? say('and', { a: needs[0], b: needs[1] }) : needs[0] });
}
