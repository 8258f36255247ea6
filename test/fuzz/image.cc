// Fuzzes image manifests. Digests are used as file names, so an accepted manifest must contain only valid
// ones.
#include "fuzz.h"
#include "image/config.h"
#include "image/reference.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  if (const auto manifest = parse_manifest(text)) {
    MUST(manifest->layer_digests.size() == manifest->layer_sizes.size());
    for (const auto& digest : manifest->layer_digests) MUST(is_valid_digest(digest));
    MUST(is_valid_digest(manifest->config_digest));
    std::vector<LayerBlob> compressed;
    for (const auto& digest : manifest->layer_digests)
      compressed.push_back({"sha256:" + std::string(64, digest.back()), 1, "+gzip"});
    const auto rewritten = manifest_with_layers(text, compressed);
    if (rewritten) MUST(parse_manifest(*rewritten)->config_digest == manifest->config_digest);
  }
  return 0;
}
