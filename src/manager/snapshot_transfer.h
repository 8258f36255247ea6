// Transfers a Raft snapshot to a manager that has fallen too far behind. The follower requests one chunk at a
// time, so a broken connection loses at most one chunk and no write waits behind more than one.
#pragma once
#include "io/loop.h"
#include "io/rpc/transport.h"
#include "raft/replica.h"

namespace panal {

class SnapshotTransfer {
 public:
  SnapshotTransfer(Loop& loop, Transport& transport, raft::Replica& replica, const CancelToken& stop)
      : loop_(loop), transport_(transport), replica_(replica), stop_(stop) {}

  // Starts to serve this manager's snapshots.
  void start();
  Task<void> join();

  // Downloads an offered snapshot in the background, for as long as the replica wants it.
  void start_download(std::shared_ptr<raft::SnapshotDownload> download);

 private:
  Task<Result<std::string>> on_chunk_request(std::string request);
  Task<void> run_download(std::shared_ptr<raft::SnapshotDownload> download);

  Loop& loop_;
  Transport& transport_;
  raft::Replica& replica_;
  const CancelToken& stop_;
  Scope scope_;
};

}  // namespace panal
