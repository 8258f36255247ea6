// A simulated registry, in which managers resolve image tags. Users push new images under existing tags, and
// some of those fail to start. It checks that the swarm makes one lookup per image and interval, and at most
// one more after a user has written a service with that image.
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

  static constexpr const char* kFollowPolicy =
      "every=1m";  // the label value of all services that follow a tag
  static constexpr Duration kLookupInterval = 1min;
  double failure_rate = 0;  // the probability that a lookup gets no response
  // Returns an image that services may follow.
  static std::string random_image(Random& random) { return "app:" + std::to_string(random.below(3)); }
  // Points the tag at a new digest.
  void push(const std::string& image);
  // Pins the image of a service that follows its tag, as the docker CLI does.
  void pin(ServiceSpec& spec);
  // Reports a plan that moves a service to an image that was pushed before the one that it has.
  void check_no_downgrade(const Store& store, const Command& command) const;
  Task<Result<std::string>> look_up(SimNode* caller, std::string image, std::shared_ptr<CancelToken> cancel);
  // Describes how the service lags behind its tag, or returns an empty string.
  std::string explain_unconverged(const Service& service) const;

 private:
  struct Lookup {
    int node = -1, boot = 0;
    uint64_t term = 0;
    MonoTime at;
    uint64_t index = 0;  // the store's index
  };
  std::string digest(const std::string& image) const;
  size_t push_order(const std::string& pinned_image) const;
  void record_lookup(const SimNode& caller, const std::string& image);

  SimWorld& world_;
  Random random_;
  std::map<std::string, std::string> digests_;  // by image, for tags that were pushed again
  std::map<std::string, size_t> push_order_;    // by digest; absent for the first image of a tag
  std::map<std::string, Lookup> last_lookups_;  // by image
};

}  // namespace panal::sim
