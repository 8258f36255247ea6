// Images between nodes: whoever has one hands it to whoever misses it, over the cluster's mutual TLS,
// verified by digest. Managers get what they ask for, workers what their own tasks need.
#pragma once
#include "engine/images/images.h"
#include "io/http_client.h"
#include "io/rpc/transport.h"

namespace panal {

class ImagePeers {
 public:
  ImagePeers(Loop& loop, Transport& transport, Images& images, LayerStore& layers)
      : loop_(loop), transport_(transport), images_(images), layers_(layers) {}
  void serve();
  /// Addresses ("192.0.2.2:7946") of the other nodes, as the manager tells them.
  void set_peers(std::vector<std::string> peers) { peers_ = std::move(peers); }
  /// Those of all managers.
  void set_managers(std::vector<std::string> managers) { managers_ = std::move(managers); }
  /// What an image may be called in a task.
  struct ImageNames {
    std::vector<std::string> digests, tags;
  };
  static ImageNames image_names(const Image& image, const LayerStore& layers);
  /// Set by the node: whether a worker's tasks need an image.
  std::function<Task<Result<>>(std::string node_id, ImageNames names)> authorize_worker;

  /// Makes `reference` available on this node. With a digest: what it has, what the peers have, what a
  /// registry has. A mere name: what this node calls so, then the managers, a registry, and last the workers,
  /// with a warning. "No such image" names who was asked. `registry_auth`: an X-Registry-Auth header.
  Task<Result<std::string>> ensure(std::string reference, std::string registry_auth,
                                   std::shared_ptr<CancelToken> cancel);
  /// The same for a user's build, so the image counts as the user's. `from_registry` may be null.
  using RegistryFetch = std::function<Task<Result<std::string>>()>;
  Task<Result<std::string>> ensure(std::string reference, RegistryFetch from_registry,
                                   std::shared_ptr<CancelToken> cancel);
  /// Whether there is anybody to ask.
  bool has_peers() const { return !peers_.empty(); }
  /// Set by the composition root: fetches from the registry.
  std::function<Task<Result<std::string>>(std::string reference, std::string registry_auth,
                                          std::shared_ptr<CancelToken> cancel)>
      pull;
  /// Manifest digest and platform of a reference, here or at a peer; for /distribution.
  struct Location {
    std::string manifest, config, index, pushed, address;  // address empty: here
    bool from_registry = false;
    bool is_compatible = true;  // it is for a machine of this kind
    /// What registries have: the index, where it was chosen from one.
    const std::string& top_manifest() const {
      return !index.empty() ? index : !pushed.empty() ? pushed : manifest;
    }
  };
  enum class PeerScope { kManagers, kWorkers, kAll };
  /// This node first, but for kWorkers. One for another platform only where nobody has another.
  Task<Result<Location>> find(std::string reference, PeerScope scope);
  /// Of an image that was found by its name on a worker only; empty for any other. Whoever may use that
  /// worker decides what runs under the name.
  std::string warning_for(const std::string& reference) const;

 private:
  Task<Result<std::string>> obtain(std::string reference, RegistryFetch from_registry,
                                   std::shared_ptr<CancelToken> cancel);
  Task<Result<std::string>> fetch(ImageRef ref, Location found, std::shared_ptr<CancelToken> cancel);
  Result<> verify_digest(const ImageRef& ref, const Location& found) const;
  void record_worker_warning(const std::string& reference, const Location& found);
  static bool may_be_outdated(const std::string& reference, const Image& local);
  Task<Result<std::string>> on_find(Peer peer, std::string request);
  Task<Result<>> on_blob(Peer peer, RpcStream& stream);
  Task<Result<>> authorize_image(Peer peer, std::string image_id);
  Task<Result<>> authorize_blob(Peer peer, std::string digest);
  std::vector<std::string> peer_addresses(PeerScope scope) const;
  Task<Result<std::string>> find_and_fetch(ImageRef ref, std::string reference, PeerScope scope,
                                           std::shared_ptr<CancelToken> cancel);
  Task<Result<>> fetch_blobs(ImageRef ref, Location found, std::vector<std::string> layers,
                             std::shared_ptr<CancelToken> cancel);
  Task<Result<>> fetch_blob(std::string address, std::string digest, std::shared_ptr<CancelToken> cancel);
  Task<Result<>> fetch_blob_from_any(std::vector<std::string> addresses, std::string digest,
                                     std::shared_ptr<CancelToken> cancel);

  Loop& loop_;
  Transport& transport_;
  Images& images_;
  LayerStore& layers_;
  std::vector<std::string> peers_, managers_;
  std::map<std::pair<std::string, std::string>, MonoTime> authorized_until_;  // node, image id -> until then
  std::map<std::string, std::string> worker_warnings_;                        // digest -> warning
  std::map<std::string, std::shared_ptr<Event>> fetching_;                    // digests under way
};

}  // namespace panal
