// Implements VolumeStreams by running panal-unpack, which sees only the directories that an operation needs.
// The daemon passes its bytes on, and never parses a stream or an archive itself.
#pragma once
#include "io/volume_streams.h"
#include "model/id_map.h"
#include "sys/loop/asio_loop.h"

namespace panal {

struct VolumeJob;
struct VolumeJobReport;

class ConfinedVolumeStreams final : public VolumeStreams {
 public:
  // `ids` is the map of userns-remap, and is empty without it.
  ConfinedVolumeStreams(AsioLoop& loop, std::string unpack_path, VolumePool& pool, IdMap ids)
      : loop_(loop), unpack_path_(std::move(unpack_path)), pool_(pool), ids_(std::move(ids)) {}

  Task<Result<SendResult>> send(std::string id, SendOptions options, Stream& stream, Cancel cancel) override;
  Task<Result<std::string>> receive(std::string id, Stream& stream, Cancel cancel) override;
  Task<Result<std::string>> recover(std::string id) override;
  Task<Result<>> detach(std::string id) override;
  Task<Result<BackupResult>> backup(std::string id, VolumeTree tree, Sink sink, Cancel cancel,
                                    std::string label) override;
  Task<Result<BackupResult>> backup_to_file(std::string id, VolumeTree tree, std::string path, Cancel cancel,
                                            std::string label) override;
  Task<Result<std::string>> read_backup_label(std::string path, Cancel cancel) override;
  Task<Result<BackupResult>> check_backup(Source source, Cancel cancel) override;
  Task<Result<BackupResult>> restore(std::string staged_dir, Source source, Cancel cancel) override;
  Task<Result<>> copy_tree(std::string id, VolumeTree tree, std::string dir, Destination destination,
                           Cancel cancel) override;

 private:
  // What connects a command to its caller. All members are optional.
  struct Connections {
    Source source;
    Sink sink;
    Cancel cancel;
    std::function<void(int64_t done_bytes, int64_t total_bytes)> on_progress;
    std::function<void()> on_output_end;
    bool may_grow_pool = true;  // False for a copy to a directory outside the pool.
  };
  VolumeJob job_for(const std::string& id) const;
  // Runs `panal-unpack volume COMMAND` and returns its last report. Cancelling kills the process.
  Task<Result<VolumeJobReport>> run(std::string command, VolumeJob job, Connections connections);
  Task<Result<VolumeJobReport>> run_transfer(std::string command, VolumeJob job, Stream& stream,
                                             Connections connections);
  // Runs `recover` or `detach`, unless the volume has no state as a replica.
  Task<Result<VolumeJobReport>> run_on_replica(std::string command, std::string id);
  Task<void> handle_reports(Stream& socket, const Connections& connections, VolumeJobReport& last);

  AsioLoop& loop_;
  const std::string unpack_path_;
  VolumePool& pool_;
  const IdMap ids_;
};

}  // namespace panal
