// Keeps two copies of each image that a service's current or previous spec names and that no registry has.
// While this node is the leader, it surveys the ready nodes, has scarce variants copied, and records the
// shortages that it cannot resolve. copy_plan.h defines the terms. It never removes an image.
//
// It acts only on what two surveys in a row have found, because new tasks usually make the second copy.
// The ImageCollector owns it, and it runs on the loop's thread until the process exits.
#pragma once
#include "manager/manager.h"
#include "node/image_gc/image_holder.h"

namespace panal {

class ImagePuller;

class ImageKeeper {
 public:
  ImageKeeper(Loop& loop, SwarmNode& swarm, const Images& images, ImagePuller& pull, std::string data_root);

 private:
  struct Survey {
    std::map<std::string, ImageHolders> holders;  // by reference
    std::set<std::string> nodes;                  // the IDs of those that have responded
    bool is_complete = true;                      // every node that was asked has responded
  };
  // The state of a scarce variant or a missing image, which lasts until a survey no longer finds it.
  struct Watch {
    WallTime since;
    std::set<std::string> tried;  // the targets of earlier copies
    MonoTime retry_at;            // when to try them, or to ask the registry, again
    std::string error;
    bool is_copying = false;
  };
  using WatchPtr = std::shared_ptr<Watch>;

  Task<void> run();
  Task<Survey> survey(ManagerPtr manager, std::vector<std::string> references);
  Task<void> ask_node(Node node, std::vector<std::string> references, Survey& survey);
  Task<void> reconcile(ManagerPtr manager, std::map<std::string, SpecImage> images);
  std::string restore(const Store& store, const std::string& reference, const SpecImage& image,
                      const ScarceVariant& variant, const WatchPtr& watch);
  Task<void> copy(Node source, Node target, std::string reference, ScarceVariant variant, WatchPtr watch);
  Task<void> ask_registry(std::string reference, std::string registry_auth, WatchPtr watch);

  Loop& loop_;
  SwarmNode& swarm_;
  ImagePuller& pull_;
  ImageHolder holder_;
  std::map<std::pair<std::string, std::string>, WatchPtr> watches_;  // by reference and platform
  MonoTime next_survey_;
  size_t running_copies_ = 0;
  Scope scope_;
};

}  // namespace panal
