// Images as the engine stores them, networks and volumes of one node.
#pragma once
#include "model/container.h"

namespace panal {

/// "docker.io/library/alpine", tag, digest; names as the distribution specification's grammar.
struct ImageRef {
  std::string domain, path, tag, digest;  // digest "sha256:..."
  /// As Docker shows it: "alpine", "localhost:5000/app", without tag or digest.
  std::string familiar_name() const;
  /// "alpine:latest"; with `digest` "alpine:latest@sha256:...".
  std::string familiar() const;
  /// Fully spelled: "docker.io/library/alpine:latest".
  std::string full() const;
};

struct HistoryEntry {
  std::string created, created_by, author, comment;
  bool empty_layer = false;
};

struct Image {
  PANAL_RECORD(Image);
  std::string id;                 // "sha256:" + digest of the config blob
  std::vector<std::string> tags;  // familiar, sorted
  std::string manifest_digest;    // of the OCI manifest in the content store
  std::string manifest;           // its bytes
  std::string index;              // bytes of the image index it was chosen from, when a registry had one
  std::string pushed_manifest;    // the manifest that registries have where a push has packed layers that lie
                                  // here plain
  std::string pushed_digest;
  /// By its own digest, or by that of a manifest for it.
  bool has_digest(const std::string& digest) const {
    return digest == id || digest == manifest_digest || (!pushed_manifest.empty() && digest == pushed_digest);
  }
  std::map<std::string, std::string> annotations;  // that its manifest gets on its way out
  std::vector<std::string> repo_digests;  // "alpine@sha256:...": what registries have it under, sorted
  std::string config_json;                // the config blob, as given
  std::string architecture, os, variant, author, created, comment;
  ContainerConfig config;
  std::vector<std::string> diff_ids, chain_ids;
  std::vector<std::string> layer_digests;  // blobs, as in the manifest
  std::vector<HistoryEntry> history;
  int64_t size_bytes = 0;  // unpacked
  WallTime created_at, tagged_at;
  // Of docker build: what a step began with and the key of what it did; the cache is all images that have a
  // key.
  std::string parent, build_key;
  bool build_step = false;  // made on the way: nobody has asked for it by itself
  int64_t cache_hits = 0;
  WallTime used_at;
  std::string boot_id;     // while its blobs may not be on the disk: the boot they were written in
  bool from_peer = false;  // copied from another node; no user built, loaded or tagged it here
  bool pulled_for_tasks =
      false;  // the swarm fetched it, and no user has pulled, built, tagged or loaded it here
  /// Listed only on request; goes with what was made of it.
  bool is_hidden() const { return build_step && tags.empty(); }
};

struct Layer {
  std::string chain_id, diff_id, blob_digest;
  int64_t number = 0;  // its folder in the layer store
  int64_t size_bytes = 0;
  std::string boot_id;        // as Image::boot, of its folder and blob
  std::string pushed_digest;  // what a plain blob was when a push had packed it
  int64_t pushed_bytes = 0;
};

struct IpamPool {
  std::string subnet, gateway, ip_range;
  std::map<std::string, std::string> auxiliary;  // name -> address that no container gets
};

struct Network {
  PANAL_RECORD(Network);
  std::string id, name, driver = "bridge", scope = "local";
  WallTime created;
  bool internal = false, attachable = false, ingress = false, enable_ipv4 = true, enable_ipv6 = false;
  std::vector<IpamPool> pools;
  std::map<std::string, std::string> options, labels, ipam_options;
  std::string bridge;                // interface name; macvlan, ipvlan: of the parent
  bool interface_preexists = false;  // that interface was there before the network and stays after it
  uint32_t vni = 0;                  // overlay
  bool config_only = false;          // settings for others, by its name: no containers
  std::string config_from;           // the network whose settings it has
};

struct Volume {
  std::string name, driver = "local", mountpoint;
  WallTime created;
  std::map<std::string, std::string> labels, options;
  bool anonymous = false;
  std::string owner_container;  // an anonymous one: the container that takes it along when both are removed
};

}  // namespace panal
