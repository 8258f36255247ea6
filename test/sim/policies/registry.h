// The registry, as managers ask it where an image's tag leads. Users push other images under the same tags,
// and some of those do not start. There is one question per image for the whole swarm in each period,
// and at most one more after a user has written a service with that image.
#pragma once
#include "io/http_client.h"
#include "sim/random.h"
#include "store/store.h"

namespace panal::sim {

class SimWorld;
struct SimNode;

class Registry {
 public:
  Registry(SimWorld& world, Random random) : world_(world), random_(random) {}

  static constexpr const char* kFollowPolicy = "every=1m";  // of all services that follow a tag
  static constexpr Duration kLookupInterval = 1min;
  double failure_rate = 0;  // how often it does not answer
  /// An image that services follow.
  static std::string random_image(Random& random) { return "app:" + std::to_string(random.below(3)); }
  /// Another one has this name from now on.
  void push(const std::string& image);
  /// Pins the image of a service that follows its tag, as the stock client does.
  void pin(ServiceSpec& spec);
  /// Reports a plan that moves a service to an image that was pushed before the one that it has.
  void check_no_downgrade(const Store& store, const Command& command) const;
  Task<Result<std::string>> look_up(SimNode* caller, std::string image, std::shared_ptr<CancelToken> cancel);
  /// Why the service has not followed its tag; empty when it has.
  std::string explain_unconverged(const Service& service) const;

 private:
  struct Lookup {
    int node = -1, boot = 0;
    uint64_t term = 0;
    MonoTime at;
    uint64_t index = 0;  // of the store
  };
  std::string digest(const std::string& image) const;
  size_t push_order(const std::string& pinned_image) const;
  void record_lookup(const SimNode& caller, const std::string& image);

  SimWorld& world_;
  Random random_;
  std::map<std::string, std::string> digests_;  // of images that were pushed again
  std::map<std::string, size_t> push_order_;    // by digest; absent for the first image of a tag
  std::map<std::string, Lookup> last_lookups_;  // the last one, by image
};

}  // namespace panal::sim
