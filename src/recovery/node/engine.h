// The parts of this node that backups read and restores write. They outlive everything that uses them.
#pragma once
#include "agent/volumes/trees.h"
#include "engine/containers/containers.h"
#include "io/path_facts.h"
#include "io/tree_mover.h"
#include "io/tree_reader.h"
#include "model/home_backup.h"
#include "recovery/node/suspension_locks.h"
#include "recovery/storage/repository.h"

namespace panal {

class ImagePuller;
class LocalCertificateStore;

// Runs the client as the agent of a project's home, and returns its response.
using RunHomeClient = std::function<Task<Result<std::string>>(std::string mode, std::string request,
                                                              Duration timeout, CancelToken&)>;

struct BackupEngine {
  const ResticHost& restic;
  Database& db;
  Containers& containers;
  Volumes& volumes;
  VolumeTrees& trees;
  Images& images;
  LayerStore& layers;
  Networks& networks;
  ImagePuller& puller;
  LocalCertificateStore& certificates;
  std::string data_root, exec_root;
  std::string machine_id;  // SystemInfo::id
  ReadPathFacts read_path_facts;
  ReadTree read_tree;
  TreeMover& mover;
  const RunHomeClient& run_home_client;
  SuspensionLocks& suspension_locks;
};

}  // namespace panal
