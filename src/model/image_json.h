// The stored JSON encoding of model/image.h. Include this header only in .cc files.
#pragma once
#include "model/container_json.h"
#include "model/image.h"

namespace panal {

template <class A>
void fields(A& a, HistoryEntry& h) {
  a.opt("created", h.created);
  a.opt("created_by", h.created_by);
  a.opt("author", h.author);
  a.opt("comment", h.comment);
  a.opt("empty_layer", h.empty_layer);
}
template <class A>
void fields(A& a, Image& i) {
  a("Id", i.id);
  a("Tags", i.tags);
  a("ManifestDigest", i.manifest_digest);
  a("Manifest", i.manifest);
  a.opt("Index", i.index);
  a.opt("RepoDigests", i.repo_digests);
  a("ConfigJson", i.config_json);
  a.opt("Pushed", i.pushed_manifest);
  a.opt("PushedDigest", i.pushed_digest);
  a.opt("Annotations", i.annotations);
  a.opt("FromPeer", i.from_peer);
  a.opt("ForTasks", i.pulled_for_tasks);
  a("Architecture", i.architecture);
  a("Os", i.os);
  a("Variant", i.variant);
  a("Author", i.author);
  a("Created", i.created);
  a("Comment", i.comment);
  a("Config", i.config);
  a("DiffIds", i.diff_ids);
  a("ChainIds", i.chain_ids);
  a("LayerDigests", i.layer_digests);
  a("History", i.history);
  a("Size", i.size_bytes);
  time_field(a, "CreatedAt", i.created_at);
  time_field(a, "TaggedAt", i.tagged_at);
  a.opt("Parent", i.parent);
  a.opt("BuildKey", i.build_key);
  a.opt("StageImages", i.stage_images);
  a.opt("BuildStep", i.build_step);
  a.opt("CacheHits", i.cache_hits);
  time_field(a, "UsedAt", i.used_at);
  a.opt("Boot", i.boot_id);
  a.opt("BuildRef", i.build_ref);
  time_field(a, "BuiltAt", i.built_at);
}
template <class A>
void fields(A& a, Layer& l) {
  a("ChainId", l.chain_id);
  a("DiffId", l.diff_id);
  a("BlobDigest", l.blob_digest);
  a("Number", l.number);
  a("Size", l.size_bytes);
  a.opt("Boot", l.boot_id);
  a.opt("SentDigest", l.pushed_digest);
  a.opt("SentSize", l.pushed_bytes);
}

PANAL_JSON(extern, Image)

}  // namespace panal
