// Decides which image each service of a stack runs. It builds images where necessary and pins them to their
// digests, so that all nodes run the same image and a new image with the same tag counts as a change.
#pragma once
#include "cli/compose/operations/images.h"
#include "cli/compose/swarm/options.h"
#include "client/swarm.h"

namespace panal::compose {

class ServiceImages {
 public:
  ServiceImages(const Context& ctx, const Project& project, const DeployOptions& options)
      : ctx_(ctx),
        project_(project),
        options_(options),
        builder_(ctx, project, quiet_build_flags(options.images.quiet_build)) {}

  // Builds or pulls the image of a service that has a `build` section. The nodes pull all other images
  // themselves.
  Result<> prepare(const std::string& service);
  // Returns the image of each service that gets a step, pinned as `resolve_image` specifies. `current` has
  // the stack's services.
  Result<std::map<std::string, PinnedImage>> pin(const std::vector<client::ServiceInfo>& current);

 private:
  void build_if_unavailable(const std::string& service, const std::string& image);
  bool is_local_only(const std::string& image) const;
  bool keeps_digest(const std::string& service, const client::ServiceInfo& current) const;
  // `current` is null for a new service.
  Result<PinnedImage> pin_service(const std::string& service, const client::ServiceInfo* current);
  Result<TaskSpec> look_up(const std::string& image);
  // Returns the registry credentials for the nodes, if the user chose to send them.
  std::string credentials_for(const std::string& image) const;

  const Context& ctx_;
  const Project& project_;
  const DeployOptions& options_;
  ImageBuilder builder_;
  std::map<std::string, TaskSpec> lookups_;  // the reference and the platforms, by image
};

}  // namespace panal::compose
