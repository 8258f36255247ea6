// The commands of panal-unpack. main.cc describes their arguments and output.
#pragma once
#include <string>

#include "base/result.h"
#include "image/tree_job.h"

namespace panal {

// Images and layers.
Result<> extract_image_archive(const std::string& dir);
Result<> save_blob(const std::string& file);
// kVerified means that the daemon has already checked the blob against its digest.
enum class BlobDigest { kCompute, kVerified };
Result<> unpack_layer(const std::string& blob, const std::string& digest, const std::string& dir,
                      BlobDigest blob_digest = BlobDigest::kCompute);
Result<> store_layer(const std::string& blob, const std::string& dir);
Result<> write_image_archive(const std::string& dir);
Result<> populate_volume(const std::string& root, const std::string& path, const std::string& volume);

// Container files.
Result<> stat_path(const TreeJob& job, const std::string& path);
Result<> get_path(const TreeJob& job, const std::string& path);
Result<> put_path(const TreeJob& job, const std::string& path);
Result<> export_root(const TreeJob& job);
Result<> archive_upper_dir(const TreeJob& job);
Result<> print_changes(const TreeJob& job);

// COPY, ADD and WORKDIR.
Result<> digest_sources(const TreeJob& job);
Result<> copy_sources(const TreeJob& job);

// Cluster volumes. `job_json` is a VolumeJob.
Result<> run_volume_command(const std::string& command, const std::string& job_json);

// HTTP.
Result<> fetch();

// DNS-01 challenges.
Result<> run_dns_script();

// Off-site backups. The job is the first `job_size` bytes of the input. `ssh` may be empty.
Result<> run_restic(const std::string& job_size, const std::string& restic, const std::string& ssh);
// `job_json` is a LocalCopyJob.
Result<> update_local_copy(const std::string& job_json);

}  // namespace panal
