// The daemon's routes for projects and their deployments (see docs/reference/api.md).
import type { ApiClient } from '../api/client';
import type { Verdict, WorkloadState } from '../state/verdict';

export interface Deployment {
  ID: string;
  Result?: 'open' | 'succeeded' | 'restored' | 'failed' | 'superseded';
  Started: string;
  User?: string;
  Version?: string;
  Progress?: Record<string, string>;
  Message?: string;
  /** The last lines of the failed task or container. */
  Output?: string;
  UndoError?: string;
  /** Its undo has put a checkpoint in place. */
  HasReturnedData?: boolean;
  Warnings?: string[];
}

export interface ProjectSummary {
  Name: string;
  /** A 'project' has a home, a 'stack' has only swarm services, and 'compose' has not been adopted. */
  Kind: 'project' | 'stack' | 'compose';
  NodeID?: string;
  Node?: string;
  State: WorkloadState;
  Message?: string;
  Working?: number;
  Desired?: number;
  Sites?: { Route: string; State: WorkloadState; Message?: string }[];
  Deployment?: Deployment;
  Git?: { Address: string; Directory?: string; Commit?: string; State: string; Message?: string };
  /** Only in the response for one name. */
  Workloads?: Verdict[];
}

/** Selects a project in a request. */
export type Target = Pick<ProjectSummary, 'Name' | 'NodeID'>;

export interface SourceFile {
  Name: string;
  Text?: string;
  /** Replaces `Text` in a binary file. */
  Base64?: string;
  /** Identifies the content on which an edit is based. */
  Version?: string | undefined;
  ReadOnly?: boolean;
}

export interface PlanEntry {
  act: string;
  kind: 'service' | 'container' | 'network' | 'secret' | 'config' | 'volume';
  name: string;
  image?: string;
  changes?: { field: string; before: string; after: string; detail?: string }[];
  /** The tasks that the change replaces, if the daemon has predicted them. */
  restarts?: string[];
  runs_job?: boolean;
  /** A container outside the project that shares a namespace with one of its containers. */
  guest?: boolean;
  /** Why the swarm would reject the change. */
  error?: string;
}

/** What a deployment or a rollback does with the data of a mount. */
export interface DataChange {
  Action: 'copy' | 'leave-out' | 'return';
  Source: string;
  /** In bytes. It is a lower bound for a mount that is left out, and 0 if unknown. */
  Size: number;
  Detail: string;
}

/** A checkpoint, or data that was set aside. */
export interface DataSet {
  Project: string;
  NodeID: string;
  Node: string;
  ID: string;
  Kind: 'checkpoint' | 'before-failure' | 'set-aside';
  Time: string;
  Size: number;
  Mounts: string[];
}

export interface Source {
  Files?: SourceFile[];
  Variables?: Record<string, string>;
  Directory?: string;
  /** Compose runs the project, and the files on its node are absent or do not load. */
  NeedsFiles?: boolean;
  /** A stack keeps no file, so its file is generated, and `Plan` has what that cannot express. */
  Exported?: boolean;
  Plan?: PlanEntry[];
  Warnings?: string[];
}

export interface Edit {
  Files?: SourceFile[];
  Variables?: Record<string, string>;
  RemovedVariables?: string[];
  Swarm?: boolean;
  Pull?: boolean;
  NoCheckpoint?: boolean;
  /** The daemon refuses it if the name is taken. */
  New?: boolean;
  /** The revision to roll back to. */
  To?: number;
  /** The rollback also returns the revision's data. */
  Data?: boolean;
}

export interface EditResult {
  Error?: string;
  File?: string;
  Line?: number;
  Column?: number;
  MissingVariables?: string[];
  Questions?: string[];
  Deployment?: string;
  Unchanged?: boolean;
  Warnings?: string[];
  Places?: { Service: string; InSwarm?: boolean }[];
  Node?: string;
  FileChanges?: string[];
  DataChanges?: DataChange[];
  /** The home has the data of the rollback's revision. */
  CanReturnData?: boolean;
  Plan?: PlanEntry[];
  /** Identifies the plan. */
  Digest?: string;
  /** The plan differs from the one that the page has shown, so nothing was changed. */
  Stale?: boolean;
}

/** The response has ended without a result, so the operation may still succeed. */
export class InterruptedError extends Error {}

interface CallOptions {
  onOutput?: (text: string) => void;
  signal?: AbortSignal;
}

/** Runs an operation, and returns its result, also if that has an `Error`. One that covers all projects has no name. */
export async function call<T>(engine: ApiClient, { Name, NodeID }: Target, action: string, body: object = {}, { onOutput, signal }: CallOptions = {}): Promise<T & { Error?: string }> {
  let result: (T & { Error?: string }) | undefined;
  const onLine = (line: { Output?: string; Result?: typeof result }) => {
    if (line.Output) onOutput?.(line.Output);
    result ??= line.Result;
  };
  await engine.follow(`/panal/projects/${Name && `${encodeURIComponent(Name)}/`}${action}`, { ...(NodeID && { NodeID }), ...body }, onLine, signal);
  if (!result) throw new InterruptedError('the connection was lost');
  return result;
}

export async function callOrThrow<T>(...args: Parameters<typeof call>): Promise<T> {
  const result = await call<T>(...args);
  if (result.Error) throw new Error(result.Error);
  return result;
}

export const stackPath = (name: string, rest: string): string => `/panal/stacks/${encodeURIComponent(name)}/${rest}`;
