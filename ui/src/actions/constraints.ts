// Whether a node may run a service at all: the constraints of its placement, as far as the node's row tells.
import type { NodeRow } from '../state/rows';

const pattern = /^\s*([\w.-]+)\s*(==|!=)\s*(.*?)\s*$/;

function valueOf(node: NodeRow, key: string): string | undefined {
  const label = /^node\.labels\.(.+)$/i.exec(key)?.[1];
  if (label) return node.labels?.[label] ?? '';
  const known: Record<string, string | undefined> = {
    'node.id': node.id, 'node.hostname': node.name, 'node.role': node.role, 'node.platform.os': node.os, 'node.platform.arch': node.arch,
  };
  return known[key.toLowerCase()];
}

/** A constraint about something that the row does not tell counts as met. */
export function isMet(constraint: string, node: NodeRow): boolean {
  const [, key = '', how, wanted = ''] = pattern.exec(constraint) ?? [];
  const value = valueOf(node, key);
  if (value === undefined) return true;
  return (value.toLowerCase() === wanted.toLowerCase()) === (how === '==');
}
