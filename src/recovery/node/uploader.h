// Uploads this node's items for one backup. A node runs one Uploader at a time.
#pragma once
#include "recovery/node/consistent_upload.h"

namespace panal {

class Uploader {
 public:
  // `remembered_real_paths` has, by host path, where each one led when a container last mounted it.
  Uploader(const BackupEngine& engine, NodeRequest request, SendReply send_reply, Cancel cancel,
           std::map<std::string, std::string> remembered_real_paths = {})
      : engine_(engine),
        request_(std::move(request)),
        send_reply_(std::move(send_reply)),
        cancel_(std::move(cancel)),
        remembered_real_paths_(std::move(remembered_real_paths)) {}

  // Replies once for each transfer, unless it is cancelled. One that fails does not stop the others.
  Task<void> run();

 private:
  const BackupItem& item(size_t index) const { return request_.transfers[index].item; }
  Repository repository(size_t index) const;
  std::optional<size_t> find_cluster_volume(const std::string& name) const;
  Task<void> upload_cluster_volume(size_t index, std::function<Task<bool>()> accept = nullptr);
  Task<Result<BackupCopy>> upload_image(size_t index);
  Task<void> upload_live_directories();
  bool needs_consistency(BackupMode mode) const;
  bool shares_containers(const MountUsers& users, size_t index,
                         const std::vector<LiveDirectory>& group) const;
  Task<std::vector<LiveDirectory>> upload_first_passes();
  Task<Result<BackupCopy>> upload_first_pass(const MountUsers& users, LiveDirectory& live);
  ConsistentUpload::SnapshotUpload snapshot_upload_for(const std::vector<LiveDirectory>& group);
  Task<void> check_links(size_t index, std::string dir);
  Task<void> finish(size_t index, Result<BackupCopy> copy);

  const BackupEngine& engine_;
  const NodeRequest request_;
  const SendReply send_reply_;
  const Cancel cancel_;
  const std::map<std::string, std::string> remembered_real_paths_;
  std::set<size_t> handled_;
  std::map<size_t, std::string> omissions_;
  std::vector<LiveDirectory> live_directories_;
};

}  // namespace panal
