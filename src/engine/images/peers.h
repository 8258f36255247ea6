// Transfers images between swarm nodes over the cluster's mutual TLS. The receiver verifies every manifest
// and blob by digest. A manager may fetch any image, and a worker only the images of its own tasks
// and those that the leader asks it to keep.
//
// A copy is an image that a node has fetched from another node.
#pragma once
#include "engine/images/images.h"
#include "engine/images/platform_cache.h"
#include "io/http_client.h"
#include "io/rpc/transport.h"

namespace panal {

class ImagePeers {
 public:
  ImagePeers(Loop& loop, Transport& transport, Images& images, LayerStore& layers)
      : loop_(loop), transport_(transport), images_(images), layers_(layers) {}
  // Registers the RPC methods with which other nodes look up images and download blobs.
  void serve();
  // Sets the addresses of the other nodes, such as "192.0.2.2:7946", as the manager reports them.
  void set_peers(std::vector<std::string> peers) { peers_ = std::move(peers); }
  // Sets the addresses of all managers.
  void set_managers(std::vector<std::string> managers) { managers_ = std::move(managers); }
  // The names by which a task may refer to an image.
  struct ImageNames {
    std::vector<std::string> digests, tags;
  };
  // Returns the names of the image, and of every multi-platform image that has it as a variant.
  static ImageNames image_names(const ImageCatalog& catalog, const Image& image, const LayerStore& layers);
  // Set by the node. Succeeds if one of the worker's tasks needs the image.
  std::function<Task<Result<>>(std::string node_id, ImageNames names)> authorize_worker;
  // The API handlers fill and read this cache. ImagePeers only owns it.
  PlatformCache& resolved_platforms() { return resolved_platforms_; }

  // Makes `reference` available on this node and returns the image ID. A digest is looked up locally, on the
  // peers and in the registry. A tag is looked up locally, on the managers, in the registry and finally, with
  // a warning, on the workers. The registry goes before a local or a manager's image that came from a
  // registry, because the tag may have moved. A copy of a built image is replaced if a manager has a newer
  // build. `registry_auth` is an X-Registry-Auth header.
  Task<Result<std::string>> ensure(std::string reference, std::string registry_auth,
                                   std::shared_ptr<CancelToken> cancel);
  // The ensure() below is for a user's build, so it also protects the image from automatic removal.
  // `from_registry` may be null.
  using RegistryFetch = std::function<Task<Result<std::string>>()>;
  Task<Result<std::string>> ensure(std::string reference, RegistryFetch from_registry,
                                   std::shared_ptr<CancelToken> cancel);
  bool has_peers() const { return !peers_.empty(); }
  // Set by the daemon. Pulls from the registry.
  std::function<Task<Result<std::string>>(std::string reference, std::string registry_auth,
                                          std::shared_ptr<CancelToken> cancel)>
      pull;
  // The documents of an image, and the node that has it.
  struct Location {
    std::string manifest, config, index, pushed, address;  // `address` is "" for this node
    bool from_registry = false;                            // the node has a repository digest for it
    bool is_compatible = true;                             // the image runs on this machine
    std::vector<ImagePlatform> platforms;  // for which the swarm or the registry has a variant
    WallTime tagged_at;                    // when a user gave it the name there; zero for a copy
    bool has_name = true;                  // the node knows it under the repository that was asked for
    // Returns the document that a registry serves for the reference: the index if there is one, or else the
    // manifest.
    const std::string& top_manifest() const {
      return !index.empty() ? index : !pushed.empty() ? pushed : manifest;
    }
  };
  enum class PeerScope { kManagers, kWorkers, kAll };
  // Finds a node that has the image, without downloading its layers. It searches this node first, unless the
  // scope is kWorkers. An image for another platform is returned only if no node has a compatible one, or if
  // it is a local image that ends the search, such as one that a user has tagged here. With kWorkers, a match
  // also logs a warning and stores it for warning_for().
  Task<Result<Location>> find(std::string reference, PeerScope scope);
  // Asks one node. It describes the variant for `platform`, or another one if it lacks that.
  Task<Result<Location>> ask_peer(std::string address, std::string reference,
                                  ImagePlatform platform = best_host_platform());
  // Downloads one variant from that node, whether or not this machine can run it.
  Task<Result<>> copy_from(std::string address, std::string reference, ImagePlatform platform);
  // Lets a worker download the image for the next few minutes.
  void authorize(const std::string& node_id, const std::string& image_id);
  // Returns a warning if the image was found by tag on a worker only, or else "". Anyone with access to that
  // worker controls what runs under the tag.
  std::string warning_for(const std::string& reference) const;

 private:
  Task<Result<std::string>> obtain(std::string reference, RegistryFetch from_registry,
                                   std::shared_ptr<CancelToken> cancel);
  Task<Result<std::string>> fetch(ImageRef ref, Location found, std::shared_ptr<CancelToken> cancel);
  Result<> verify_digest(const ImageRef& ref, const Location& found) const;
  void record_worker_warning(const std::string& reference, const Location& found);
  Task<Result<std::string>> add_fetched(ImageRef ref, Location found, std::set<std::string> hashed_blobs);
  Task<Result<std::string>> on_find_variant(Peer peer, std::string request);
  Task<Result<Location>> offer(Peer peer, std::string reference, ImagePlatform platform);
  Task<Result<>> on_blob(Peer peer, RpcStream& stream);
  Task<Result<>> authorize_image(Peer peer, std::string image_id);
  Task<Result<>> authorize_blob(Peer peer, std::string digest);
  std::vector<std::string> peer_addresses(PeerScope scope) const;
  Task<Result<std::string>> find_and_fetch(ImageRef ref, std::string reference, PeerScope scope,
                                           std::shared_ptr<CancelToken> cancel);
  Task<Result<std::set<std::string>>> fetch_blobs(ImageRef ref, Location found,
                                                  std::vector<std::string> layers,
                                                  std::shared_ptr<CancelToken> cancel);
  Task<Result<BlobVerification>> fetch_blob(std::string address, std::string digest,
                                            std::shared_ptr<CancelToken> cancel);
  Task<Result<BlobVerification>> fetch_blob_from_any(std::vector<std::string> addresses, std::string digest,
                                                     std::shared_ptr<CancelToken> cancel);

  Loop& loop_;
  Transport& transport_;
  Images& images_;
  LayerStore& layers_;
  std::vector<std::string> peers_, managers_;
  std::map<std::pair<std::string, std::string>, MonoTime> authorized_until_;  // by node ID and image ID
  std::map<std::string, std::string> worker_warnings_;                        // by digest
  std::map<std::string, std::shared_ptr<Event>> fetching_;  // transfers in progress, by digest
  PlatformCache resolved_platforms_;
};

}  // namespace panal
