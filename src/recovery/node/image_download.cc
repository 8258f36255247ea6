#include "recovery/node/image_download.h"

#include "engine/images/load.h"
#include "engine/images/multi_platform_store.h"
#include "engine/images/peer_location.h"

namespace panal {

static constexpr const char* kIndexDocument = "index";

std::map<std::string, std::string> pinned_documents(const BackupEngine& engine,
                                                    const std::string& reference) {
  std::map<std::string, std::string> documents;
  const auto named = engine.images.catalog().resolve_content(reference);
  if (!named || !reference.contains('@')) return documents;
  for (const NamedImage& variant : engine.images.catalog().variants_of(*named)) {
    const ImagePeers::Location location = locate(variant, reference, engine.layers);
    // The archive has this manifest.
    if (reference.ends_with(engine.layers.sha256(location.manifest)) && variant.image->annotations.empty())
      break;
    documents[variant.image->id] = location.pushed.empty() ? location.manifest : location.pushed;
    if (!location.index.empty()) documents[kIndexDocument] = location.index;
  }
  return documents;
}

// The image gets no repository digest, because its registry may be empty. The swarm thus keeps copies of it.
static Result<> apply_pinned_documents(const BackupEngine& engine, const BackupItem& item) {
  MultiPlatformStore store(engine.images, engine.layers);
  const auto index = item.options.find(kIndexDocument);
  for (const auto& [id, manifest] : item.options) {
    if (id == kIndexDocument) continue;
    TRYV(engine.images.catalog().update(id, [&](Image& image) {
      if (image.manifest == manifest) return false;
      image.pushed_manifest = manifest;
      image.pushed_digest = engine.layers.sha256(manifest);
      return true;
    }));
    if (index != item.options.end()) TRYV(store.add_variant({.index = index->second}, id));
  }
  return {};
}

Task<Result<>> download_image(const BackupEngine& engine, BackupItem item, Repository& repository) {
  const Producer dump = [&](Sink sink) {
    return repository.dump(item.copy.snapshot, "/image.tar", std::move(sink));
  };
  const Consumer load = [&](Source source) -> Task<Result<>> {
    CO_TRYV(co_await load_image_archive(engine.images, engine.layers, std::move(source), {}));
    co_return Result<>{};
  };
  CO_TRYV(co_await run_pipe(engine.restic.loop, dump, load));
  CO_TRYV(apply_pinned_documents(engine, item));
  if (!item.image_tag.empty()) CO_TRYV(engine.images.tag(item.image_id, item.image_tag));
  co_return co_await engine.restic.host.sync_file_system(engine.data_root);
}

}  // namespace panal
