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
  // With --pull missing, keeps the digest that the service already runs if the file names the same image and
  // the service has no `build` section.
  void preserve_digest(const std::string& service, const client::ServiceInfo& current, TaskSpec& task) const;
  // Pins the spec's image as `resolve_image` specifies. `current` is null for a new service.
  Result<> resolve(ServiceSpec& spec, const client::ServiceInfo* current) const;
  // Returns the registry credentials for the nodes, if the user chose to send them.
  client::Headers credentials_for(const TaskSpec& task) const;

 private:
  void build_if_unavailable(const std::string& service, const std::string& image);
  bool is_local_only(const std::string& image) const;

  const Context& ctx_;
  const Project& project_;
  const DeployOptions& options_;
  ImageBuilder builder_;
};

}  // namespace panal::compose
