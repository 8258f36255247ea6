#include "engine/images/pull_attestations.h"

#include <algorithm>

#include "base/log.h"
#include "engine/images/multi_platform_store.h"
#include "image/index_entries.h"

namespace panal {

static constexpr size_t kMaxAttestations = 64;
static constexpr size_t kMaxStatements = 16;  // in one attestation

// Returns the attestations in the index whose subject is stored on this node, but which are not stored yet.
static std::vector<AttestationEntry> missing_attestations(const MultiPlatformImage& image) {
  std::vector<AttestationEntry> entries = list_attestations(image.index);
  std::erase_if(entries, [&image](const AttestationEntry& entry) {
    return std::ranges::count(image.variants, entry.subject, &ImageVariant::digest) == 0 ||
           std::ranges::count(image.attestations, entry.digest, &ImageAttestation::digest) > 0;
  });
  entries.resize(std::min(entries.size(), kMaxAttestations));
  return entries;
}

// Downloads one attestation's manifest, config and statements, and adds it to the record of the image `id`.
static Task<Result<>> pull_attestation(RegistryClient& client, RegistrySession& session, Images& images,
                                       LayerStore& layers, std::string id, AttestationEntry entry) {
  CO_TRY(const FetchedManifest manifest,
         co_await client.fetch_manifest(session, entry.digest, entry.size_bytes));
  CO_TRY(ManifestInfo info, parse_manifest(manifest.text));
  if (info.layer_digests.size() > kMaxStatements)
    co_return fail(Code::kTooLarge, "the attestation has too many statements");
  std::vector<std::string> blobs = std::move(info.layer_digests);
  blobs.insert(blobs.begin(), info.config_digest);
  info.layer_sizes.insert(info.layer_sizes.begin(), info.config_size);

  Result<> result;
  {
    const Images::Pin pin(images, blobs);
    for (size_t i = 0; result && i < blobs.size(); ++i) {
      if (layers.has_blob(blobs[i])) continue;
      // fetch_config() downloads and verifies any small blob, so it also serves for the statements.
      const auto text = co_await client.fetch_config(session, blobs[i], info.layer_sizes[i]);
      result = text ? layers.write_blob(blobs[i], *text) : Result<>(fail(text.error()));
    }
    MultiPlatformStore store(images, layers);
    if (result) result = store.add_attestation(id, {entry.digest, manifest.text, entry.subject, blobs});
  }
  // After a success, the record refers to the blobs, so this removes them only after a failure.
  co_await images.remove_unreferenced(/*chain_ids=*/{}, std::move(blobs));
  co_return result;
}

Task<void> pull_attestations(RegistryClient& client, RegistrySession& session, Images& images,
                             LayerStore& layers, std::string id) {
  const auto named = images.resolve(id);
  if (!named || !named->multi) co_return;
  const std::vector<AttestationEntry> entries = missing_attestations(*named->multi);
  for (const AttestationEntry& entry : entries)
    if (const auto pulled = co_await pull_attestation(client, session, images, layers, id, entry); !pulled)
      log::warn("failed to pull an attestation",
                {{"image", id}, {"digest", entry.digest}, {"error", pulled.error().message}});
}

}  // namespace panal
