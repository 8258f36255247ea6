// The image store of a node. It owns the image and layer records, while the Layers interface holds their
// files.
//
// Invariant: an image has a record only when all of its layers are unpacked. A layer directory without a
// record is garbage, and so is a layer or blob that no image or Pin refers to.
#pragma once
#include <map>
#include <memory>
#include <set>

#include "engine/events.h"
#include "image/config.h"
#include "io/database.h"
#include "io/layer_store.h"
#include "model/image.h"

namespace panal {

struct ImageRemoval {
  std::vector<std::string> untagged, deleted;
};

struct ArchiveImage;

class Images {
 public:
  // `boot_id` identifies the current boot of the host.
  Images(Loop& loop, LayerStore& layers, Database& db, Events& events, std::string boot_id)
      : loop_(loop), layers_(layers), db_(db), events_(events), boot_id_(std::move(boot_id)) {}
  Result<> load();
  // Repairs the damage of a host crash. Call it once, before any container starts.
  Task<void> recover();

  // Finds an image by ID, reference or unique ID prefix, in that order. The error is Docker's "No such image:
  // NAME".
  Result<const Image*> find(const std::string& name) const;
  // Like find(), but also matches the digest of a reference regardless of the image's current name. A service
  // keeps its image when the tag moves to another one.
  Result<const Image*> find_content(const std::string& name) const;
  const std::map<std::string, Image>& all() const { return images_; }
  std::vector<int64_t> layer_numbers(const Image& image) const;

  // Implements `docker load`. Returns the lines that the CLI prints, such as "Loaded image: alpine:latest".
  Task<Result<std::vector<std::string>>> load_archive(Source source, std::optional<ImagePlatform> platform);
  struct ImportOptions {
    std::string reference, message;  // `reference` may be empty
    std::vector<std::string> changes;
    ImagePlatform platform = host_platform();
  };
  Task<Result<std::string>> import(Source source, ImportOptions options);
  // The options of `docker commit` and of a build step.
  struct CommitOptions {
    std::string reference, author, comment, created_by,
        parent;  // the base image's ID; it may have been removed
    std::vector<std::string> changes, chain_ids;
    ContainerConfig config;
    std::string build_key;                        // the cache key, if this is a build step
    std::optional<WallTime> created;              // defaults to now
    std::optional<ImagePlatform> platform;        // used if there is no parent
    bool layer_in_chain = false;                  // the step's layer is the last of `chain_ids`
    std::vector<HistoryEntry> preceding_history;  // steps without a layer between `parent` and this one
  };
  Task<Result<std::string>> commit(CommitOptions options, std::function<Task<Result<>>(Sink)> write_layer);
  // Replaces each bare repository name with all of its tags, as `docker save` does.
  std::vector<std::string> expand_repositories(const std::vector<std::string>& names) const;
  Task<Result<>> save(std::vector<std::string> names, Sink sink);
  struct ArchiveEntry {
    std::vector<std::string> ids;                          // several IDs make a multi-platform image
    std::set<std::string> tags;                            // the names in the archive
    std::map<std::string, std::string> index_annotations;  // used with several `ids`
  };
  Task<Result<>> write_archive(std::vector<ArchiveEntry> entries, Sink sink);
  enum class TaggedBy { kUser, kSwarm };
  Task<Result<>> tag(const std::string& name, std::string target, TaggedBy by = TaggedBy::kUser);
  /// Records that a user wants the image, so that it is never removed automatically.
  Task<Result<>> claim_for_user(std::string id);
  // Returns whether a build, pull, push or save holds a Pin on this image ID.
  bool is_pinned(const std::string& id) const { return pinned_.contains(id); }
  // Returns a container that uses the image, or "". It sets `running` if force cannot override that use.
  using InUse = std::function<std::string(const std::string& id, bool& running)>;
  enum class Parents { kKeep, kRemove };  // for build steps that no other image uses
  Task<Result<ImageRemoval>> remove(std::string name, bool force, Parents parents, InUse in_use);
  // The documents and names of an image from a registry, a peer or a client. `index` and `pushed` may be
  // empty.
  struct IncomingImage {
    std::string manifest, config, index;
    std::vector<std::string> tags, repo_digests;
    std::string pushed;
    bool for_builds = false;  // it becomes part of the build cache
    bool from_peer = false;
    bool for_tasks = false;
  };
  // Registers an image whose layer blobs are in the content store, and unpacks the missing layers.
  Task<Result<std::string>> add_incoming(IncomingImage incoming);
  // Unpacks one layer of an image that is not registered yet. Its blob must be in the content store.
  Task<Result<>> unpack_layer(const Image& image, size_t layer_index,
                              std::function<void(int64_t)> progress = {});
  // Returns the cached result of a build step on `parent` ("" for scratch), or "" on a miss. A hit is
  // recorded as a use.
  Task<std::string> find_cached_step(std::string parent, std::string build_key);
  // Turns a step image into a regular image at the end of a build.
  Task<Result<>> mark_build_result(std::string id);
  struct BuildPruneOptions {
    bool all = false;  // includes the steps of listed images
    std::function<bool(const Image&)> filter = [](const Image&) { return true; };
    std::function<bool(const std::string& id)> in_use;  // by a container
    int64_t keep_bytes = 0;  // the most recently used steps are kept up to this size
  };
  struct BuildPruneResult {
    std::vector<std::string> ids;
    int64_t bytes = 0;
  };
  Task<Result<BuildPruneResult>> prune_builds(BuildPruneOptions options);
  // Returns the size of the layers that no other image uses.
  int64_t unique_size(const Image& image) const;
  // Cleans up after a failed pull or load: removes those of its layers and blobs that nothing else refers to.
  Task<void> discard(std::vector<std::string> chain_ids, std::vector<std::string> digests) {
    return remove_unreferenced(std::move(chain_ids), std::move(digests));
  }
  // Replaces the annotations that are added to the image's manifest when it is pushed or saved.
  Task<Result<>> annotate(std::string id, std::map<std::string, std::string> annotations);
  // Records that the repository `name`, such as "localhost:5000/app", has the image with this manifest.
  Task<Result<>> record_push(std::string id, std::string name, std::string manifest);
  // Returns the compressed blob that an earlier push made of an uncompressed layer. Its digest is empty if
  // there was no such push.
  LayerBlob find_pushed_layer(const std::string& diff_id) const;
  Task<void> record_pushed_layer(std::string diff_id, LayerBlob blob);
  // Protects images (IDs), layers (chain IDs) and blobs (digests) from garbage collection for its lifetime.
  class Pin {
   public:
    Pin(Images& images, std::vector<std::string> names);
    ~Pin();
    Pin(const Pin&) = delete;

   private:
    Images& images_;
    std::vector<std::string> names_;
  };
  // Removes the leftovers of an interrupted load or removal. Call it once, before any image is added.
  Task<void> collect_garbage();
  int64_t shared_size(const Image& image) const;
  // Returns the image whose local or pushed manifest has this digest, or null.
  const Image* find_by_manifest_digest(const std::string& digest) const;
  // Returns the text of a locally known manifest or index, or "".
  std::string find_manifest(const std::string& digest) const;
  const Layer* layer(const std::string& chain_id) const;

 private:
  const Image* find_by_reference(const ImageRef& ref) const;
  Result<const Image*> find_by_id_prefix(const std::string& name) const;
  // The event includes the image's labels while the image exists, because clients filter by them.
  void publish_event(std::string action, const std::string& id, std::string name);
  struct NewLayer;
  enum class LayerOrigin { kEngine, kClient };
  Task<Result<StoredLayer>> store_layer(Source source, std::string file, int64_t number, LayerOrigin origin);
  Task<Result<NewLayer>> create_layer(Source source, std::string dir, std::string parent_chain_id,
                                      LayerOrigin origin);
  Result<CommitConfigInput> inherit_from_parent(const CommitOptions& commit,
                                                std::vector<LayerBlob>& layers) const;
  Task<Result<std::string>> add(Image image, std::vector<std::string> tags);
  Task<Result<std::string>> store_and_add(Image image, const std::string& config,
                                          std::vector<ArchiveFile> layers, std::vector<std::string> tags);
  Task<Result<std::string>> load_archive_image(ArchiveImage archived, std::optional<ImagePlatform> platform);
  Task<Result<>> store(const Image& image);
  Task<Result<>> store(const Layer& record);
  // Schedules a sync for a record whose files may not be on disk yet.
  void schedule_sync(std::set<std::string>& unsynced, const std::string& name);
  Task<void> sync_to_disk();
  Task<bool> recover_layer(Layer record);
  Task<Result<>> erase(std::string id);
  bool has_children(const std::string& id) const;
  Task<void> remove_unreferenced(std::vector<std::string> chain_ids, std::vector<std::string> digests);
  bool is_referenced(const std::string& chain_or_digest) const;
  // Points a layer whose blob is being removed to the blob of another image, which may use a different
  // compression.
  void repoint_layer_blob(Layer& record);

  Loop& loop_;
  LayerStore& layers_;
  Database& db_;
  Events& events_;
  std::map<std::string, Image> images_;
  std::map<std::string, Layer> layer_records_;  // by chain ID
  std::set<std::string> unpacking_;             // chain IDs
  std::multiset<std::string> pinned_;           // image IDs, chain IDs and digests
  Event unpacked_;
  int64_t next_layer_number_ = 1;
  std::string boot_id_;
  std::set<std::string> unsynced_layers_, unsynced_images_;  // chain IDs and image IDs
  bool syncing_ = false;
  bool has_unreadable_records_ = false;  // disables garbage collection
  Scope scope_;
};

}  // namespace panal
