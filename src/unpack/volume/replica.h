// A directory that receives versions of a volume, with the durable state that makes each update atomic. While
// the object exists, it holds a lock on that state.
//
// An update is committed when its journal gets its final name. Until then the files are untouched, and from
// then on recover() completes it after any crash. The journal lists the update's changes, and the staging
// directory holds their data.
#pragma once
#include "io/volume_pool.h"
#include "unpack/volume/channel.h"
#include "unpack/volume/confined_tree.h"
#include "unpack/volume/space_guard.h"

namespace panal::replication {

class StagingArea;

class Replica {
 public:
  struct Options {
    std::string data_dir, state_dir;  // Both must be on one mount.
    OwnerMap owners = OwnerMap();
    SpaceGuard::Grow grow;
    VolumeTree checksums;  // The snapshot that has the latest checksums of the files, if there is one.
  };
  // Waits for the lock, which a process of an earlier daemon may still hold.
  static Result<Replica> open(Options options);

  // Applies a committed journal, if there is one, and returns the label of the files. The label is opaque
  // data that the sender has attached to the version. It is empty if the files are not a received version.
  Result<std::string> recover();
  // Recovers, and then removes all state, so that the files may change.
  Result<> detach();
  // Runs the receiving end of a transfer, and returns the new label.
  Result<std::string> receive(Channel& channel);

 private:
  Replica(Options options, Fd lock, ConfinedTree tree);
  std::string path_of(std::string_view name) const;
  // Both fields are empty if the files are not a received version.
  Result<Commit> read_version() const;
  Result<> write_version(const Commit& version);
  // Removes a state file durably.
  Result<> remove_state_file(std::string_view name);

  Result<> apply_journal();
  Result<> prepare_to_receive();
  Result<> stage_and_commit(Channel& channel);
  Result<> stage_changes(Channel& channel, StagingArea& staging);
  Result<> send_listing(Channel& channel);
  void clean_up_after(const Error& error);

  Options options_;
  Fd lock_;
  ConfinedTree tree_;
  SpaceGuard space_;
};

}  // namespace panal::replication
