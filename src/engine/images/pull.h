// Pulls images from registries. Layers are downloaded concurrently up to a daemon-wide limit, verified, and
// unpacked while others are still downloading. An image appears only when it is complete, and a
// failed pull removes the data that nothing else uses.
//
// An endpoint is a registry or one of its mirrors.
#pragma once
#include "engine/images/images.h"
#include "engine/images/registry/client.h"
#include "image/progress.h"

namespace panal {

// Limits the number of concurrent transfers. The limit may change at run time, and waiters are served in
// arrival order.
class TransferSlots {
 public:
  explicit TransferSlots(std::function<int()> limit) : limit_(std::move(limit)) {}
  bool has_free_slot() const { return used_ < limit_(); }
  Task<void> acquire(Loop& loop) {
    while (!has_free_slot()) (void)co_await changed_.wait(loop);
    ++used_;
  }
  void release(Loop& loop) {
    --used_;
    changed_.notify(loop);
  }

 private:
  std::function<int()> limit_;
  int used_ = 0;
  Event changed_;
};

struct PullOptions {
  ImagePlatform platform = host_platform();
  // If true, the image must be compatible with `platform`. Otherwise the pull selects the best variant for
  // this CPU.
  bool platform_requested = false;
  RegistryAuth auth;
  std::shared_ptr<CancelToken> cancel = std::make_shared<CancelToken>();
  bool for_builds = false;  // stores it untagged, as part of the build cache
  bool for_tasks = false;   // see Image::pulled_for_tasks
};

// The response of GET /distribution: a manifest's descriptor and its platforms.
struct DistributionInfo {
  std::string digest, media_type;
  size_t size_bytes = 0;
  std::vector<ImagePlatform> platforms;
};

class ImagePuller {
 public:
  ImagePuller(Loop& loop, RegistryClient& client, Images& images, LayerStore& layers, Events& events)
      : loop_(loop), client_(client), images_(images), layers_(layers), events_(events), slots_([&client] {
          return client.options().max_concurrent_downloads;
        }) {}

  // Returns the image ID.
  Task<Result<std::string>> pull(ImageRef ref, PullOptions options, ProgressCallback report);
  // Pulls every tag of the repository.
  Task<Result<>> pull_all(ImageRef ref, PullOptions options, ProgressCallback report);
  // Pulls for a swarm task, without progress, and returns the ID of the image for this host's platform. A
  // reference with both a tag and a digest also moves the local tag to that image. `auth` is an
  // X-Registry-Auth header.
  Task<Result<std::string>> pull_for_task(std::string reference, std::string auth,
                                          std::shared_ptr<CancelToken> cancel);
  // Returns the metadata of every image that a reference lists, without downloading layers. Builds use it to
  // import a cache from a registry.
  Task<Result<std::vector<Image>>> fetch_configs(ImageRef ref, RegistryAuth auth,
                                                 std::shared_ptr<CancelToken> cancel);
  // Asks the registry for the descriptor and the platforms of a reference, without downloading layers.
  Task<Result<DistributionInfo>> describe(ImageRef ref, RegistryAuth auth,
                                          std::shared_ptr<CancelToken> cancel);

 private:
  struct Job;
  Task<Result<>> run(Job& job);
  std::string find_local_manifest(const std::string& digest) const;
  Task<Result<std::string>> pull_with_timeout(ImageRef ref, PullOptions options);
  Task<Result<>> fetch(RegistrySession& session, Job& job);
  Task<Result<>> add_to_store(RegistrySession& session, Job& job);
  Task<Result<>> fetch_layers(RegistrySession& session, Job& job);
  Task<void> fetch_layer(RegistrySession& session, Job& job, size_t layer_index);
  Task<Result<>> download(RegistrySession& session, Job& job, size_t layer_index);
  Task<Result<>> download_with_resume(RegistrySession& session, Job& job, size_t layer_index,
                                      std::string file);
  Task<Result<>> unpack_layer(Job& job, size_t layer_index);
  Task<Result<>> resolve_manifest(RegistrySession& session, Job& job);
  Task<Result<FetchedManifest>> fetch_manifest(RegistrySession& session, std::string reference);
  Task<Result<std::string>> fetch_config(RegistrySession& session, const ManifestInfo& manifest_info);
  Task<Result<Image>> fetch_config_of(RegistrySession& session, std::string manifest);

  Loop& loop_;
  RegistryClient& client_;
  Images& images_;
  LayerStore& layers_;
  Events& events_;
  TransferSlots slots_;
  // downloads in progress across all pulls, by digest
  std::map<std::string, std::shared_ptr<Event>> fetching_;
};

}  // namespace panal
