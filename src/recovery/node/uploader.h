// Uploads this node's items for one backup. A node runs one Uploader at a time.
#pragma once
#include "recovery/node/mount_users.h"

namespace panal {

class Uploader {
 public:
  Uploader(const BackupEngine& engine, NodeRequest request, SendReply send_reply, Cancel cancel)
      : engine_(engine),
        request_(std::move(request)),
        send_reply_(std::move(send_reply)),
        cancel_(std::move(cancel)) {}

  // Replies once for each transfer, unless it is cancelled. One that fails does not stop the others.
  Task<void> run();

 private:
  // A directory that containers may be writing to.
  struct LiveDirectory {
    size_t index = 0;
    std::string dir;
    Result<BackupCopy> copy;
  };

  const BackupItem& item(size_t index) const { return request_.transfers[index].item; }
  Repository repository(size_t index, Cancel cancel) const;
  std::optional<size_t> find_cluster_volume(const std::string& name) const;
  Task<void> upload_cluster_volume(size_t index);
  Task<Result<BackupCopy>> upload_image(size_t index);
  std::vector<LiveDirectory> take_shared_directories(const MountUsers& users);
  Task<void> upload_live_directories(const MountUsers& users, std::vector<LiveDirectory> group);
  Task<Result<BackupCopy>> upload_first_pass(const MountUsers& users, LiveDirectory& live);
  Task<void> upload_while_suspended(const MountUsers& users, std::vector<LiveDirectory*> group,
                                    Duration limit);
  Task<void> finish(size_t index, Result<BackupCopy> copy);

  const BackupEngine& engine_;
  const NodeRequest request_;
  const SendReply send_reply_;
  const Cancel cancel_;
  std::set<size_t> handled_;
  std::vector<LiveDirectory> live_directories_;
};

}  // namespace panal
