// The records of a node's unpacked layers, by chain ID. A layer has a record only when it is completely
// unpacked, and each layer is unpacked once even if several images need it concurrently. The table does not
// know which layers are in use; Images decides what to remove. A layer's directory is identified by a number
// that the table assigns.
#pragma once
#include <map>
#include <set>

#include "engine/images/deferred_sync.h"
#include "image/config.h"
#include "io/database.h"
#include "model/image.h"

namespace panal {

class LayerTable {
 public:
  LayerTable(Loop& loop, LayerStore& files, Database& db, DeferredSync& sync)
      : loop_(loop), files_(files), db_(db), sync_(sync) {}

  // Returns false if a record was unreadable.
  Result<bool> load();
  // Unpacks the layers again that a host crash may have corrupted. Returns the chain IDs of the lost ones.
  Task<std::set<std::string>> recover();

  const std::map<std::string, Layer>& all() const { return layers_; }
  const Layer* find(const std::string& chain_id) const;
  // Returns the numbers of the image's layer directories, lowest first.
  std::vector<int64_t> numbers(const Image& image) const;
  int64_t total_bytes() const;

  // Unpacks one layer of an image unless it exists. Its blob must be in the content store.
  Task<Result<>> unpack(const Image& image, size_t index, BlobVerification verification,
                        std::function<void(int64_t)> progress = {});

  // A new layer whose blob and directory exist, but which has no record yet.
  struct Staged {
    ArchiveFile blob;
    Layer record;
  };
  // Who wrote a layer's tar stream: the daemon itself, or a client, whose data is untrusted.
  enum class Origin { kEngine, kClient };
  // Stores the tar stream as `blob_file` and unpacks it. `parent_chain_id` is empty for a base layer.
  Task<Result<Staged>> stage(Source source, std::string blob_file, std::string parent_chain_id,
                             Origin origin);
  // Records a staged layer, or drops its directory if the layer already exists. The caller must pin the
  // chain ID first.
  Task<Result<>> commit(Layer record);

  // Removes the record and the directory, unless the layer is being unpacked.
  Task<void> remove(std::string chain_id);
  // Returns the numbers of the directories that have no record.
  std::vector<int64_t> find_orphaned_dirs();
  // Makes the layer refer to another blob with the same content.
  void set_blob(const std::string& chain_id, const std::string& digest);

  // Returns the compressed blob that an earlier push made of an uncompressed layer. Its digest is empty if
  // there was no such push.
  LayerBlob find_pushed(const std::string& diff_id) const;
  void record_pushed(const std::string& diff_id, const LayerBlob& blob);

 private:
  Result<> store(const Layer& record);
  Result<> add(const Layer& record);
  void schedule_sync(const std::string& chain_id);
  std::vector<int64_t> scan_dirs();
  Task<bool> recover_layer(Layer record);
  Task<void> remove_dir(int64_t number);

  Loop& loop_;
  LayerStore& files_;
  Database& db_;
  DeferredSync& sync_;
  std::map<std::string, Layer> layers_;
  std::set<std::string> unpacking_;  // chain IDs
  Event unpack_finished_;
  int64_t next_number_ = 1;
};

}  // namespace panal
