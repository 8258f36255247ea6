#include "cli/stack/deploy.h"

#include <algorithm>

#include "cli/container/create_request.h"
#include "cli/format/values.h"
#include "cli/service/progress.h"
#include "cli/service/spec.h"
#include "client/credentials.h"
#include "compose/print/print.h"
#include "compose/stack/stack_file.h"

namespace panal::cli {

// Compose sends requests from several threads, so the API version is negotiated in advance.
static compose::Api make_compose_api(const Client& engine) {
  (void)engine.negotiate_version();
  return {[&engine](const std::string& method, const std::string& path, const std::string& body) {
            return engine.call(method, path, body);
          },
          [&engine](const std::string& method, const std::string& path, const std::string& body,
                    const compose::Api::Sink& sink) { return engine.stream(method, path, sink, body); }};
}

static compose::ParentCli parent_cli_of(const Session& session) {
  return {session.bin_dir + "/panal", to_command_line_flags(session.config, session.connection)};
}

// Whether the image was built or loaded locally and has never been pushed or pulled.
static bool is_local_only_image(const Client& engine, const std::string& image) {
  const auto inspected = engine.get("/images/" + url_encode(image) + "/json");
  return inspected && array_at(*inspected, {"RepoDigests"}).empty();
}

static bool is_image_id(std::string_view image) {
  if (image.starts_with("sha256:")) image.remove_prefix(7);
  return image.size() == 64 && image.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// The settings for resolving the images of services.
struct ImageResolution {
  ImageResolveOptions lookup;
  std::string policy = "always";  // --resolve-image
  compose::MessageSink warn = print_error;
};

// Pins the service's image to its current digest in the registry. All nodes then run the same image, and a
// new image with the same tag counts as a change.
static Result<> resolve_service_image(const ImageResolution& resolution, const std::string& path,
                                      JsonObject& spec) {
  const std::string image = string_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
  const Client& engine = resolution.lookup.client;
  const size_t end = path.find("/update");
  if (resolution.policy != "always" && end != path.npos) {
    TRY(const Json current, engine.get(path.substr(0, end)));
    if (string_at(current, {"Spec", "Labels", "com.docker.stack.image"}) == image) {
      ensure_object(ensure_object(spec, "TaskTemplate"), "ContainerSpec")["Image"] =
          string_at(current, {"Spec", "TaskTemplate", "ContainerSpec", "Image"});
      return {};
    }
  }
  if (image.contains('@') || is_image_id(image)) return {};
  ImageResolveOptions lookup = resolution.lookup;
  lookup.query_registry = resolution.policy != "never" && !is_local_only_image(engine, image);
  return set_image(lookup, image, spec, resolution.warn);
}

static Result<std::string> send_service_spec(const ImageResolution& resolution, const std::string& path,
                                             const std::string& body) {
  TRY(Json spec, parse_json(body));
  TRYV(resolve_service_image(resolution, path, spec.as_object()));
  Headers auth;
  if (resolution.lookup.send_credentials) {
    const std::string image = string_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
    auth = auth_header_for_image(resolution.lookup.config, image);
  }
  return resolution.lookup.client.call("POST", path, dump(spec), auth);
}

constexpr std::string_view kDistributionPrefix = "/distribution/";

static Result<std::string> query_registry(const ImageResolveOptions& lookup, const std::string& path) {
  const std::string image =
      path.substr(kDistributionPrefix.size(), path.rfind('/') - kDistributionPrefix.size());
  return lookup.client.call("GET", path, "", auth_header_for_image(lookup.config, image));
}

// Wraps the API so that service specs get resolved images and credentials, and registry queries get
// credentials.
static compose::Api make_service_api(const ImageResolution& resolution) {
  const compose::Api base_api = make_compose_api(resolution.lookup.client);
  return {
      [resolution, base_api](const std::string& method, const std::string& path, const std::string& body) {
        if (path.starts_with(kDistributionPrefix)) return query_registry(resolution.lookup, path);
        const bool is_service = method == "POST" && path.starts_with("/services/");
        return is_service ? send_service_spec(resolution, path, body) : base_api.call(method, path, body);
      },
      [base_api](const std::string& method, const std::string& path, const std::string& body,
                 const compose::Api::Sink& sink) { return base_api.stream(method, path, body, sink); }};
}

// Like make_service_api(), configured by the flags of `stack deploy`.
static compose::Api make_stack_api(Session& session, const compose::MessageSink& warn) {
  const ImageResolveOptions lookup{.client = session.client,
                                   .config = session.config,
                                   .send_credentials = session.args.get_bool("with-registry-auth")};
  return make_service_api({lookup, session.args.get("resolve-image"), warn});
}

// Compose pulls with the user's credentials, so `up --swarm` also sends them to the nodes.
int run_compose(const Client& engine, const Config& config, const std::vector<std::string>& args,
                const compose::ParentCli& parent_cli) {
  const ImageResolveOptions lookup{.client = engine, .config = config, .send_credentials = true};
  compose::ParentCli with_proxies = parent_cli;
  with_proxies.proxy_variables = proxy_variables(config, engine.address().host);
  return compose::run_compose(make_service_api({lookup}), args, with_proxies);
}

Result<int> deploy_project(Session& session, const compose::Project& project,
                           const compose::DeployOptions& options) {
  const compose::Api api = make_stack_api(session, options.warn);
  compose::CommandContext ctx{api, {}, {}, parent_cli_of(session), {}};
  return compose::deploy_stack(ctx, project, project.name, options);
}

Result<int> dry_run_project(Session& session, const compose::Project& project, compose::DeployOptions options,
                            const compose::Api::CallFn& on_mutation) {
  const compose::Api base_api = make_compose_api(session.client);
  const compose::Api api{
      [&](const std::string& method, const std::string& path, const std::string& body) {
        return method == "GET" ? base_api.call(method, path) : on_mutation(method, path, body);
      },
      [](const std::string&, const std::string& path, const std::string&,
         const compose::Api::Sink&) -> Result<> {
        return fail(Code::kUnsupported, path + ": streaming requests are not supported in a dry run");
      }};
  compose::CommandContext ctx{api, {}, {}, parent_cli_of(session), {}};
  options.dry_run = true;
  return compose::deploy_stack(ctx, project, project.name, options);
}

static compose::LoadOptions stack_load_options(const Args& args) {
  compose::LoadOptions options = compose::default_load_options();
  options.files = args.get_list("compose-file");
  options.env_files = args.get_list("env-file");
  options.profiles = args.get_list("profile");
  options.dialect = compose::Dialect::kStack;
  return options;
}

Result<int> deploy_stack(Session& session) {
  const std::string& stack = session.args.positional[0];
  if (trim(stack).empty()) return fail(Code::kInvalid, "invalid stack name: \"" + stack + "\"");
  const std::string resolve_policy = session.args.get("resolve-image");
  if (resolve_policy != "always" && resolve_policy != "changed" && resolve_policy != "never")
    return fail(Code::kInvalid, "Invalid option " + resolve_policy + " for flag --resolve-image");
  if (session.args.get_bool("build") && resolve_policy != "always")
    return fail(
        Code::kInvalid,
        "--build requires --resolve-image always; otherwise, services would keep running the previous image");
  const compose::Api api = make_stack_api(session, print_error);
  compose::CommandContext ctx{api, stack_load_options(session.args), {}, parent_cli_of(session), {}};
  ctx.load_options.name = stack;
  TRY(const compose::Project project, compose::load_command_project(ctx));
  TRY(const int code, compose::deploy_stack(ctx, project, stack,
                                            {.prune = session.args.get_bool("prune"),
                                             .force_build = session.args.get_bool("build"),
                                             .quiet_build = session.args.get_bool("quiet"),
                                             .check_registry = resolve_policy != "never"}));
  if (code != 0 || (session.args.get_bool("detach") && !session.args.get_bool("wait"))) return code;
  TRY(const Json services, session.client.get("/services?filters=" +
                                              encode_filter("label", "com.docker.stack.namespace=" + stack)));
  int exit_code = 0;
  for (const auto& service : array_at(services, {})) {
    const auto result =
        wait_for_service(session.client, string_at(service, {"ID"}),
                         {.quiet = session.args.get_bool("quiet"), .strict = session.args.get_bool("wait")});
    if (!result) print_error(string_at(service, {"Spec", "Name"}) + ": " + result.error().message);
    exit_code = std::max(exit_code, result ? *result : 1);
  }
  return exit_code;
}

Result<int> show_stack_config(Session& session) {
  compose::LoadOptions options = stack_load_options(session.args);
  const bool skip_interpolation = session.args.get_bool("skip-interpolation");
  if (skip_interpolation) options.profiles = {"*"};
  options.skip_interpolation = skip_interpolation;
  // The names of networks and volumes depend on the name under which the output is deployed.
  options.skip_normalization = true;
  options.keep_unused_resources = true;
  options.skip_consistency_check = skip_interpolation;
  TRY(const compose::Project project, compose::load_stack(options, compose::read_project_file));
  for (const std::string& warning : project.warnings) compose::warn(warning);
  const auto interpolation =
      skip_interpolation ? compose::Interpolation::kSkipped : compose::Interpolation::kApplied;
  const std::string text = compose::to_yaml(compose::to_stack_file(
      compose::printable_model(project.model, compose::OutputFormat::kYaml, interpolation)));
  std::fwrite(text.data(), 1, text.size(), stdout);
  return 0;
}

}  // namespace panal::cli
