#include "cli/home/client_engine.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "cli/compose/operations/images.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/startup.h"
#include "client/image_reference.h"
#include "client/images.h"
#include "client/networks.h"
#include "client/swarm.h"
#include "client/volumes.h"
#include "sys/loop/socket_address.h"

namespace panal::home {

namespace {

using project::Container;
using project::Resource;

// With the delays of a restart policy, they take about a minute.
constexpr int kMaxDependencyRestarts = 9;

class ClientEngine final : public project::Engine {
 public:
  explicit ClientEngine(const compose::Context& ctx) : ctx_(ctx), client_(ctx.client) {}

  Result<Json> inspect(Resource kind, const std::string& name) const override {
    const Result<Json> found = kind == Resource::kContainer ? client_.containers().inspect_raw(name)
                               : kind == Resource::kImage   ? client_.images().inspect_raw(name)
                               : kind == Resource::kNetwork ? client_.networks().inspect_raw(name)
                                                            : client_.volumes().inspect_raw(name);
    return !found && found.error().code == Code::kNotFound ? Json() : found;
  }

  Result<std::vector<Container>> find(const std::string& filter,
                                      const std::vector<std::string>& values) const override {
    client::Filters filters;
    for (const std::string& value : values) filters.add(filter, value);
    TRY(const auto summaries, client_.containers().list({.all = true, .filters = filters}));
    std::vector<Container> containers;
    for (const client::ContainerSummary& summary : summaries) {
      TRY(Json inspected, inspect(Resource::kContainer, summary.id));
      if (!inspected.is_null()) containers.push_back(Container::decode(std::move(inspected)));
    }
    return containers;
  }

  Result<std::vector<std::string>> list_networks(const std::string& project) const override {
    TRY(const auto networks, client_.networks().list(compose::project_filter(project)));
    std::vector<std::string> names;
    for (const client::NetworkSummary& network : networks)
      if (network.scope != "swarm") names.push_back(network.name);
    return names;
  }

  bool has_other_files(const Container& container,
                       const std::vector<compose::InjectedFile>& files) const override {
    const auto is_absent = [&](const compose::InjectedFile& file) {
      const auto status = client_.containers().stat_path(container.id, file.path);
      return !status && status.error().code == Code::kNotFound;
    };
    // A start by Compose would copy them.
    return (!container.is_active() && std::ranges::any_of(files, is_absent)) ||
           compose::has_outdated_files(ctx_, container, files);
  }

  bool is_local_only(const std::string& image_id) const override {
    const auto client = client_.with_api_version("1.53", "the origin of an image");
    const auto image = client ? client->images().inspect_raw(image_id) : fail(client.error());
    return image && array_at(*image, {"Identity", "Pull"}).empty();
  }

  // SO_REUSEADDR passes over the connections that a server has left behind.
  bool is_port_bound(const std::string& address, uint16_t port, bool is_udp) const override {
    const Result<SocketAddress> local = SocketAddress::parse({address, port});
    const Fd probe(local ? ::socket(local->family(), (is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0)
                         : -1);
    const int reuses = is_udp ? 0 : 1, one = 1;
    ::setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses);
    ::setsockopt(probe.get(), IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof one);
    return probe && ::bind(probe.get(), local->get(), local->size) != 0 && errno == EADDRINUSE;
  }

  // A worker does not know its labels, and a machine outside a swarm is about to become its manager.
  std::map<std::string, std::string> describe_node() const override {
    const auto node = client_.swarm().local_node();
    if (!node) return {};
    std::map<std::string, std::string> attributes = {
        {"node.hostname", node->hostname},
        {"node.id", node->node_id},
        {"node.role", node->is_manager || node->state == "inactive" ? "manager" : "worker"},
        {"node.platform.os", "linux"}};
    const Json own = node->is_manager ? client_.get("/nodes/" + node->node_id).value_or(nullptr) : nullptr;
    for (const auto& [name, value] : string_map_at(own, {"Spec", "Labels"}))
      attributes["node.labels." + name] = value;
    return attributes;
  }

  Result<project::Conduct> observe(const std::string& id) const override {
    TRY(const Json conduct, client_.get("/panal/containers/" + id + "/conduct"));
    return project::Conduct{bool_at(conduct, {"MayHaveServed"}),
                            Duration(int_at(conduct, {"LongestService"})),
                            bool_at(conduct, {"HasConnections"})};
  }

  Result<project::ServiceImages> provide_images(const compose::Project& project,
                                                const project::ImageRequest& request) override {
    project::ServiceImages images;
    compose::ImageBuilder builder(ctx_, project);
    for (const std::string& name : request.in_swarm) {
      TRYV(builder.build(name));
      TRY(images[name].id, find_image_id(compose::service_image(project, name)));
    }
    compose::ImageOptions options{.always_built = request.built, .pinned = request.kept};
    if (request.pulls) options.pull = compose::PullPolicy::kAlways;
    if (request.is_dry_run) options.pull = compose::PullPolicy::kNever;
    TRY(const auto resolved, compose::ensure_images(ctx_, project, request.services, options));
    for (const auto& [name, image] : resolved)
      images[name] = {image.id, image.manifest_digest, compose::mounted_images_label(image.mounted)};
    return images;
  }

  Result<> tag(const std::string& image_id, const std::string& reference) override {
    const client::ImageReference parts = client::split_reference(reference);
    return client_.images().tag(image_id, parts.repository, parts.tag);
  }

  Result<> release_images(const std::vector<std::string>& ids) override {
    TRYV(client_.post("/panal/images/release", JsonObject{{"IDs", to_json(ids)}}));
    return {};
  }

  Result<> create(Resource kind, const JsonObject& request) override {
    TRYV(client_.post(kind == Resource::kNetwork ? "/networks/create" : "/volumes/create", request));
    return {};
  }

  Result<std::string> create_container(const JsonObject& request, const std::string& name,
                                       const std::string& platform) override {
    TRY(client::WriteResult created, client_.containers().create(request, name, platform));
    return std::move(created.id);
  }

  Result<> inject(const std::string& id, const std::vector<compose::InjectedFile>& files) override {
    return compose::inject_files(ctx_, files, id);
  }

  Result<> remove(Resource kind, const std::string& name) override {
    return compose::ignore_not_found(kind == Resource::kNetwork
                                         ? client_.networks().remove(name)
                                         : client_.containers().remove(name, {.force = true}));
  }

  Result<> rename(const std::string& id, const std::string& name) override {
    return client_.containers().rename(id, name);
  }

  Result<> connect(const std::string& network, const std::string& id, const JsonObject& endpoint) override {
    return client_.networks().connect(network, id, endpoint);
  }

  Result<> disconnect(const std::string& network, const std::string& id) override {
    return client_.networks().disconnect(network, id, /*force=*/true);
  }

  Result<> rejoin(const std::string& id, const std::string& former_owner, const std::string& owner) override {
    if (former_owner != owner)
      TRYV(client_.post("/panal/containers/" + id + "/rejoin",
                        JsonObject{{"From", former_owner}, {"To", owner}}));
    return client_.containers().restart(id);
  }

  // An earlier step may have stopped a container, which then cannot run a hook.
  Result<> stop(const compose::Project& lifecycle, const std::vector<Container>& containers) override {
    if (std::ranges::none_of(containers, &Container::is_active)) return {};
    TRY(auto current, compose::list_project_containers(ctx_, lifecycle.name));
    std::erase_if(current, [&](const auto& found) {
      return std::ranges::count(containers, found.id, &Container::id) == 0;
    });
    return compose::stop_dependents_first(ctx_, lifecycle, current, {});
  }

  Result<> start(const compose::Project& lifecycle, const std::vector<std::string>& services) override {
    compose::ActualState actual;
    TRY(actual.containers, compose::list_project_containers(ctx_, lifecycle.name));
    TRY(const compose::Selection selection,
        compose::select_targets(
            lifecycle,
            {.kind = compose::SelectionKind::kStart, .services = services, .follows_dependencies = false},
            actual));
    const auto is_first_start = [&](const std::string& service) {
      const auto response = client_.get("/panal/projects/" + lifecycle.name + "/first-starts/" + service);
      return response && bool_at(*response, {"FirstStart"});
    };
    return compose::start_services(ctx_, lifecycle,
                                   {.services = selection.services,
                                    .may_become_healthy = is_first_start,
                                    .max_restarts = kMaxDependencyRestarts});
  }

  Result<> while_paused(const std::vector<std::string>& ids, Duration deadline,
                        const std::function<Result<>()>& work) override {
    const JsonObject request{{"IDs", to_json(ids)}, {"Timeout", deadline.count()}};
    TRY(const client::HijackedConnection pause,
        client_.upgrade("/panal/containers/pause", "tcp", dump(request)));
    const Result<> done = work();
    ::shutdown(pause.fd.get(), SHUT_WR);
    const Result<Json> response = parse_json(pause.buffered + read_all(pause.fd.get()).value_or(""));
    if (!done) return done;
    if (!response)
      return fail(Code::kTimeout,
                  "the pause has ended before the copy; it may last for " + format_go_duration(deadline));
    const std::string error = string_at(*response, {"Error"});
    return error.empty() ? Result<>{} : fail(Code::kConflict, error);
  }

 private:
  const compose::Context& ctx_;
  const client::Client& client_;
};

}  // namespace

std::unique_ptr<project::Engine> make_client_engine(const compose::Context& ctx) {
  return std::make_unique<ClientEngine>(ctx);
}

}  // namespace panal::home
