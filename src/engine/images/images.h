// The image store of a node. It owns the catalog of images, the table of layers and the pins, while the
// LayerStore holds their files. It adds and removes images so that the three stay consistent.
//
// Invariant: an image has a record only when all of its layers are unpacked. A layer directory without a
// record is garbage, and so is a layer or blob that no image or Pin refers to.
#pragma once
#include <map>
#include <memory>
#include <set>

#include "engine/events.h"
#include "engine/images/catalog.h"
#include "engine/images/layer_table.h"

namespace panal {

struct ImageRemoval {
  std::vector<std::string> untagged, deleted;
};

class Images {
 public:
  // Protects images (IDs), layers (chain IDs) and blobs (digests) from garbage collection for its lifetime.
  class Pin {
   public:
    Pin(Images& images, std::vector<std::string> names);
    ~Pin();
    Pin(const Pin&) = delete;
    Pin& operator=(const Pin&) = delete;

   private:
    Images& images_;
    std::vector<std::string> names_;
  };

  // The documents and names of an image from a registry, a peer or a client. `index` and `pushed` may be
  // empty.
  struct IncomingImage {
    std::string manifest, config, index;
    std::vector<std::string> tags, repo_digests;
    std::string pushed;       // see Image::pushed_manifest
    bool for_builds = false;  // it becomes part of the build cache
    bool from_peer = false;
    bool for_tasks = false;              // it is pulled for a swarm task
    std::set<std::string> hashed_blobs;  // the digests for which ingest_blob() has just returned kSkip
  };

  enum class TaggedBy { kUser, kSwarm };  // only a user's tag protects the image from automatic removal
  enum class Parents { kKeep, kRemove };  // for build steps that no other image uses
  // Returns a container that uses the image, or "". It sets `running` if force cannot override that use.
  using InUse = std::function<std::string(const std::string& id, bool& running)>;

  // `boot_id` identifies the current boot of the host.
  Images(Loop& loop, LayerStore& files, Database& db, Events& events, std::string boot_id)
      : loop_(loop),
        files_(files),
        events_(events),
        catalog_(db),
        layers_(loop, files, db, sync_),
        sync_(loop, files, std::move(boot_id)) {}

  // The daemon calls these three once at startup, in this order, before it adds an image.
  Result<> load();
  // Repairs the damage of a host crash; see deferred_sync.h.
  Task<void> recover();
  // Removes the leftovers of an interrupted load or removal. Containers must have pinned their layers.
  Task<void> collect_garbage();

  ImageCatalog& catalog() { return catalog_; }
  const ImageCatalog& catalog() const { return catalog_; }
  LayerTable& layers() { return layers_; }
  const LayerTable& layers() const { return layers_; }
  const std::map<std::string, Image>& all() const { return catalog_.all(); }
  Result<const Image*> find(const std::string& name) const { return catalog_.find(name); }
  Result<const Image*> find_content(const std::string& name) const { return catalog_.find_content(name); }
  Result<NamedImage> resolve(const std::string& name) const { return catalog_.resolve(name); }
  const Layer* layer(const std::string& chain_id) const { return layers_.find(chain_id); }
  // Returns the size of the image's layers that other images also use.
  int64_t shared_size(const NamedImage& image) const;
  // Returns the unpacked size of all variants. A layer that several of them have counts once.
  int64_t size(const NamedImage& image) const;
  // Returns whether a build, pull, push or save holds a Pin on this image ID.
  bool is_pinned(const std::string& id) const { return pinned_.contains(id); }

  // Moves `blobs` into the content store, unpacks the missing layers and stores the record. The other layer
  // blobs must be in the content store already. The digests of `blobs` must have been computed from their
  // files. Returns the image ID.
  Task<Result<std::string>> add(Image image, std::vector<ArchiveFile> blobs, std::vector<std::string> tags,
                                std::set<std::string> hashed_blobs = {});
  // Verifies the documents and adds the image. Its layer blobs must be in the content store.
  Task<Result<std::string>> add_incoming(IncomingImage incoming);
  // Removes those of these layers and blobs that no image or Pin refers to. It removes nothing if load() has
  // found an unreadable record.
  Task<void> remove_unreferenced(std::vector<std::string> chain_ids, std::vector<std::string> digests);

  Result<> tag(const std::string& name, const std::string& target, TaggedBy by = TaggedBy::kUser);
  // Records that a user wants the image, so that it is never removed automatically.
  Result<> claim_for_user(const std::string& id);

  // Implements `docker rmi`: removes a name, and the image once it has no other names and no users.
  Task<Result<ImageRemoval>> remove(std::string name, bool force, Parents parents, InUse in_use);
  // Deletes an image regardless of its names, with the layers and blobs that nothing else refers to.
  Task<Result<>> erase(std::string id);
  // Deletes an image, and with Parents::kRemove also the build steps that only it uses. Returns their IDs.
  Task<Result<std::vector<std::string>>> erase_with_parents(std::string id, Parents parents, InUse in_use);
  // Returns whether the image is an untagged build step that nothing else needs.
  bool is_unused_step(const std::string& id, const InUse& in_use) const;
  // Publishes an image event. It includes the image's labels while the image exists, because clients filter
  // by them.
  void publish_event(std::string action, const std::string& id, std::string name);

 private:
  // Unpacks the image's missing layers, stores its record with these tags, and returns its ID. `new_blobs`
  // has the digests of the blobs that this operation has hashed and moved into the content store.
  Task<Result<std::string>> unpack_and_register(Image image, std::vector<std::string> tags,
                                                std::set<std::string> new_blobs);
  void schedule_sync(const std::string& id);
  bool is_referenced(const std::string& name) const { return is_pinned(name) || catalog_.references(name); }
  void repoint_layer_blob(const std::string& chain_id);

  Loop& loop_;
  LayerStore& files_;
  Events& events_;
  ImageCatalog catalog_;
  LayerTable layers_;
  std::multiset<std::string> pinned_;    // image IDs, chain IDs and digests
  bool has_unreadable_records_ = false;  // disables garbage collection, because they may refer to any file
  DeferredSync sync_;                    // last, because its callbacks use the other members
};

}  // namespace panal
