// The node's images: what is loaded, tagged, used. Owns the image and layer tables; bytes lie with ports
// Layers. Invariant: an image is in the table only when all its layers are unpacked; a layer folder without a
// row is garbage, and so is a row or a blob that no image and no pin names.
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
  /// `boot`: names this boot of the machine.
  Images(Loop& loop, LayerStore& layers, Database& db, Events& events, std::string boot_id)
      : loop_(loop), layers_(layers), db_(db), events_(events), boot_id_(std::move(boot_id)) {}
  Result<> load();
  /// Makes good what a crash of the machine has torn (durability.cc). Once, before a container starts.
  Task<void> recover();

  /// By id, reference, or unique id prefix, in this order. The error is Docker's "No such image: NAME".
  Result<const Image*> find(const std::string& name) const;
  /// As above; and by the digest in a reference, whatever the image is called by now: a service goes on with
  /// what it was made of when its name has been given to another.
  Result<const Image*> find_content(const std::string& name) const;
  const std::map<std::string, Image>& all() const { return images_; }
  std::vector<int64_t> layer_numbers(const Image& image) const;

  /// docker load. Returns what was loaded, as the CLI prints it ("Loaded image: alpine:latest").
  Task<Result<std::vector<std::string>>> load_archive(Source source, std::optional<ImagePlatform> platform);
  struct ImportOptions {
    std::string reference, message;  // reference: may be empty
    std::vector<std::string> changes;
    ImagePlatform platform = host_platform();
  };
  Task<Result<std::string>> import(Source source, ImportOptions options);
  /// docker commit: `layer` streams what was changed above `chain_ids`; nothing when nothing was.
  struct CommitOptions {
    std::string reference, author, comment, created_by,
        parent;  // parent: id of the image it began as, which may be gone
    std::vector<std::string> changes, chain_ids;
    ContainerConfig config;
    std::string build_key;                  // not empty: a step of a build, which the next build finds by it
    std::optional<WallTime> created;        // instead of now
    std::optional<ImagePlatform> platform;  // of what has no parent
    bool layer_in_chain = false;            // the last of `chain_ids` is what this step adds
    std::vector<HistoryEntry> preceding_history;  // steps without a layer between `parent` and this one
  };
  Task<Result<std::string>> commit(CommitOptions options, std::function<Task<Result<>>(Sink)> write_layer);
  /// A repository's name alone becomes all its tags, as `docker save` has it.
  std::vector<std::string> expand_repositories(const std::vector<std::string>& names) const;
  Task<Result<>> save(std::vector<std::string> names, Sink sink);
  struct ArchiveEntry {
    std::vector<std::string> ids;                          // several: one image for several platforms
    std::set<std::string> tags;                            // as the archive has them
    std::map<std::string, std::string> index_annotations;  // used with several `ids`
  };
  Task<Result<>> write_archive(std::vector<ArchiveEntry> entries, Sink sink);
  enum class TaggedBy { kUser, kSwarm };
  Task<Result<>> tag(const std::string& name, std::string target, TaggedBy by = TaggedBy::kUser);
  /// Records that a user wants the image, so that it is never removed automatically.
  Task<Result<>> claim_for_user(std::string id);
  /// Whether a build, pull, push or save holds a Pin on this image ID.
  bool is_pinned(const std::string& id) const { return pinned_.contains(id); }
  /// `in_use(image id)` names a container that stands against removal ("" for none; `running` tells whether
  /// force helps).
  using InUse = std::function<std::string(const std::string& id, bool& running)>;
  enum class Parents { kKeep, kRemove };  // the steps that only this image was made by
  Task<Result<ImageRemoval>> remove(std::string name, bool force, Parents parents, InUse in_use);
  /// An image from elsewhere: its documents and its names. `index` and `pushed` may be empty.
  struct IncomingImage {
    std::string manifest, config, index;
    std::vector<std::string> tags, repo_digests;
    std::string pushed;
    bool for_builds = false;  // it is a part of the build cache
    bool from_peer = false;
    bool for_tasks = false;
  };
  /// Registers an image whose layer blobs are in the content store, unpacking what is missing.
  Task<Result<std::string>> add_incoming(IncomingImage incoming);
  /// Unpacks layer `at` of an image that is not registered yet; its blob is in the content store.
  Task<Result<>> unpack_layer(const Image& image, size_t layer_index,
                              std::function<void(int64_t)> progress = {});
  /// The image that a step made of `parent` ("" for nothing) before; empty when there is none. It counts as
  /// used.
  Task<std::string> find_cached_step(std::string parent, std::string build_key);
  /// The end of a build: the image is one by itself from now on.
  Task<Result<>> mark_build_result(std::string id);
  struct BuildPruneOptions {
    bool all = false;  // also what images that stay were made of
    std::function<bool(const Image&)> filter = [](const Image&) { return true; };
    std::function<bool(const std::string& id)> in_use;  // by a container
    int64_t keep_bytes = 0;                             // the last used ones stay up to so much
  };
  struct BuildPruneResult {
    std::vector<std::string> ids;
    int64_t bytes = 0;
  };
  Task<Result<BuildPruneResult>> prune_builds(BuildPruneOptions options);
  /// Bytes that go with this image alone.
  int64_t unique_size(const Image& image) const;
  /// Gives up an image that did not come about: what nothing else uses goes.
  Task<void> discard(std::vector<std::string> chain_ids, std::vector<std::string> digests) {
    return remove_unreferenced(std::move(chain_ids), std::move(digests));
  }
  /// What its manifest says of it in registries and archives; in place of what it said before.
  Task<Result<>> annotate(std::string id, std::map<std::string, std::string> annotations);
  /// Notes that a registry has the image under `name` ("localhost:5000/app") with this manifest.
  Task<Result<>> record_push(std::string id, std::string name, std::string manifest);
  /// What a layer that lies here plain was when a push had packed it; without a digest before the first time.
  LayerBlob find_pushed_layer(const std::string& diff_id) const;
  Task<void> record_pushed_layer(std::string diff_id, LayerBlob blob);
  /// While it lives, these layers (chain ids) and blobs (digests) are not removed as unused: somebody makes
  /// an image of them.
  class Pin {
   public:
    Pin(Images& images, std::vector<std::string> names);
    ~Pin();
    Pin(const Pin&) = delete;

   private:
    Images& images_;
    std::vector<std::string> names_;
  };
  /// Removes what a crash in the middle of a load or a removal has left. Call once, before anything is
  /// loaded.
  Task<void> collect_garbage();
  int64_t shared_size(const Image& image) const;
  /// An image whose manifest has this digest here or in a registry; null when there is none.
  const Image* find_by_manifest_digest(const std::string& digest) const;
  /// The text of a manifest or of an index that an image here came with; empty when it is not known.
  std::string find_manifest(const std::string& digest) const;
  const Layer* layer(const std::string& chain_id) const;

 private:
  const Image* find_by_reference(const ImageRef& ref) const;
  Result<const Image*> find_by_id_prefix(const std::string& name) const;
  /// With the image's labels, which clients filter by, while it is there.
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
  /// This row's files are not on the disk yet; they soon will be.
  void schedule_sync(std::set<std::string>& unsynced, const std::string& name);
  Task<void> sync_to_disk();
  Task<bool> recover_layer(Layer record);
  Task<Result<>> erase(std::string id);
  bool has_children(const std::string& id) const;
  Task<void> remove_unreferenced(std::vector<std::string> chain_ids, std::vector<std::string> digests);
  bool is_referenced(const std::string& chain_or_digest) const;
  /// Its blob goes, or has gone: another image may have the same layer packed otherwise.
  void repoint_layer_blob(Layer& record);

  Loop& loop_;
  LayerStore& layers_;
  Database& db_;
  Events& events_;
  std::map<std::string, Image> images_;
  std::map<std::string, Layer> layer_records_;  // by chain id
  std::set<std::string> unpacking_;             // chain ids being unpacked now
  std::multiset<std::string> pinned_;           // chain ids and digests
  Event unpacked_;
  int64_t next_layer_number_ = 1;
  std::string boot_id_;
  std::set<std::string> unsynced_layers_, unsynced_images_;  // chain ids; ids
  bool syncing_ = false;
  bool has_unreadable_records_ = false;  // a row was not understood: nothing may be called garbage
  Scope scope_;
};

}  // namespace panal
