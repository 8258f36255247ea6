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

// Projects speak to the engine from several threads at once, so its version is settled before.
static compose::Api api_of(Engine& engine) {
  (void)engine.settle_version();
  return {[&engine](const std::string& method, const std::string& path, const std::string& body) {
            return engine.call(method, path, body);
          },
          [&engine](const std::string& method, const std::string& path, const std::string& body,
                    const compose::Api::Sink& sink) { return engine.stream(method, path, sink, body); }};
}

static compose::Origin origin_of(const Session& s) {
  return {s.folder + "/panal", engine_flags(s.config, s.choice)};
}

/// Built or loaded here, and no registry has it.
static bool is_only_here(Engine& engine, const std::string& image) {
  const auto here = engine.get("/images/" + url_encode(image) + "/json");
  return here && array_at(*here, {"RepoDigests"}).empty();
}

static bool is_image_id(std::string_view image) {
  if (image.starts_with("sha256:")) image.remove_prefix(7);
  return image.size() == 64 && image.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

/// How services of projects get their images.
struct ServiceImages {
  ImageLook look;
  std::string resolves = "always";  // --resolve-image
  compose::Tell warn = complain;
};

// A service gets what its image's name means at the registry now: so every node runs the same, and a new
// image of the old name is a change.
static Result<> choose_image(const ServiceImages& images, const std::string& path, JsonObject& spec) {
  const std::string image = text_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
  Engine& engine = images.look.engine;
  const size_t end = path.find("/update");
  if (images.resolves != "always" && end != path.npos) {
    TRY(const Json old, engine.get(path.substr(0, end)));
    if (text_at(old, {"Spec", "Labels", "com.docker.stack.image"}) == image) {
      inner_object(inner_object(spec, "TaskTemplate"), "ContainerSpec")["Image"] =
          text_at(old, {"Spec", "TaskTemplate", "ContainerSpec", "Image"});
      return {};
    }
  }
  if (image.contains('@') || is_image_id(image)) return {};
  ImageLook look = images.look;
  look.asks = images.resolves != "never" && !is_only_here(engine, image);
  return set_image(look, image, spec, images.warn);
}

static Result<std::string> put_service(const ServiceImages& images, const std::string& path,
                                       const std::string& body) {
  TRY(Json spec, parse_json(body));
  TRYV(choose_image(images, path, spec.as_object()));
  Headers auth;
  if (images.look.shows_login) {
    const std::string image = text_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
    auth = auth_for_image(images.look.config, image);
  }
  return images.look.engine.call("POST", path, dump(spec), auth);
}

constexpr std::string_view kRegistry = "/distribution/";  // begins questions about an image's registry

static Result<std::string> ask_registry(const ImageLook& look, const std::string& path) {
  const std::string image = path.substr(kRegistry.size(), path.rfind('/') - kRegistry.size());
  return look.engine.call("GET", path, "", auth_for_image(look.config, image));
}

/// The engine's API, but for services, which get their images and logins on the way, and for questions to
/// registries, which go with the user's login.
static compose::Api api_of_services(const ServiceImages& images) {
  const compose::Api plain = api_of(images.look.engine);
  return {[images, plain](const std::string& method, const std::string& path, const std::string& body) {
            if (path.starts_with(kRegistry)) return ask_registry(images.look, path);
            const bool is_service = method == "POST" && path.starts_with("/services/");
            return is_service ? put_service(images, path, body) : plain.call(method, path, body);
          },
          [plain](const std::string& method, const std::string& path, const std::string& body,
                  const compose::Api::Sink& sink) { return plain.stream(method, path, body, sink); }};
}

/// As the flags of `stack deploy` say.
static compose::Api api_of_stack(Session& s, const compose::Tell& warn) {
  const ImageLook look{
      .engine = s.engine, .config = s.config, .shows_login = s.args.on("with-registry-auth")};
  return api_of_services({look, s.args.get("resolve-image"), warn});
}

// Compose pulls with the user's login, so the nodes of `up --swarm` do, too.
int run_compose(Engine& engine, const Config& config, const std::vector<std::string>& words,
                const compose::Origin& origin) {
  const ImageLook look{.engine = engine, .config = config, .shows_login = true};
  compose::Origin with_proxies = origin;
  with_proxies.proxies = proxy_variables(config, engine.address().host);
  return compose::run_compose(api_of_services({look}), words, with_proxies);
}

Result<int> deploy_project(Session& s, const compose::Project& project, const compose::StackWish& wish) {
  const compose::Api api = api_of_stack(s, wish.warn);
  compose::Call call{api, {}, {}, origin_of(s), {}};
  return compose::deploy_stack(call, project, project.name, wish);
}

Result<int> rehearse_project(Session& s, const compose::Project& project, compose::StackWish wish,
                             const compose::Api::Call& change) {
  const compose::Api plain = api_of(s.engine);
  const compose::Api api{[&](const std::string& method, const std::string& path, const std::string& body) {
                           return method == "GET" ? plain.call(method, path) : change(method, path, body);
                         },
                         [](const std::string&, const std::string& path, const std::string&,
                            const compose::Api::Sink&) -> Result<> {
                           return fail(Code::kUnsupported,
                                       path + ": streaming requests are not supported in a dry run");
                         }};
  compose::Call call{api, {}, {}, origin_of(s), {}};
  wish.rehearses = true;
  return compose::deploy_stack(call, project, project.name, wish);
}

static compose::Wish stack_files_of(const Args& args) {
  compose::Wish wish = compose::surrounding_wish();
  wish.files = args.all("compose-file");
  wish.env_files = args.all("env-file");
  wish.profiles = args.all("profile");
  wish.dialect = compose::Dialect::kStack;
  return wish;
}

Result<int> deploy_stack(Session& s) {
  const std::string& stack = s.args.words[0];
  if (trim(stack).empty()) return fail(Code::kInvalid, "invalid stack name: \"" + stack + "\"");
  const std::string how = s.args.get("resolve-image");
  if (how != "always" && how != "changed" && how != "never")
    return fail(Code::kInvalid, "Invalid option " + how + " for flag --resolve-image");
  if (s.args.on("build") && how != "always")
    return fail(
        Code::kInvalid,
        "--build requires --resolve-image always; otherwise, services would keep running the previous image");
  const compose::Api api = api_of_stack(s, complain);
  compose::Call call{api, stack_files_of(s.args), {}, origin_of(s), {}};
  call.wish.name = stack;
  TRY(const compose::Project project, compose::project_of(call));
  TRY(const int code, compose::deploy_stack(call, project, stack,
                                            {.prunes = s.args.on("prune"),
                                             .builds = s.args.on("build"),
                                             .builds_quietly = s.args.on("quiet"),
                                             .asks_registry = how != "never"}));
  if (code != 0 || (s.args.on("detach") && !s.args.on("wait"))) return code;
  TRY(const Json services,
      s.engine.get("/services?filters=" + filter_query("label", "com.docker.stack.namespace=" + stack)));
  int worst = 0;
  for (const auto& service : array_at(services, {})) {
    const auto done = wait_for_service(s.engine, text_at(service, {"ID"}),
                                       {.quiet = s.args.on("quiet"), .truthful = s.args.on("wait")});
    if (!done) complain(text_at(service, {"Spec", "Name"}) + ": " + done.error().message);
    worst = std::max(worst, done ? *done : 1);
  }
  return worst;
}

Result<int> show_stack_config(Session& s) {
  compose::Wish wish = stack_files_of(s.args);
  const bool keeps_variables = s.args.on("skip-interpolation");
  if (keeps_variables) wish.profiles = {"*"};
  wish.keeps_variables = keeps_variables;
  // The names of networks and volumes depend on the name under which the output is deployed.
  wish.keeps_gaps = true;
  wish.keeps_unused = true;
  wish.keeps_faults = keeps_variables;
  TRY(const compose::Project project, compose::load_stack(wish, compose::read_file));
  for (const std::string& warning : project.warnings) compose::warn(warning);
  const auto filling = keeps_variables ? compose::Filling::kLeftOut : compose::Filling::kDone;
  const std::string text = compose::as_yaml(
      compose::as_stack_file(compose::shown_model(project.model, compose::ShownAs::kYaml, filling)));
  std::fwrite(text.data(), 1, text.size(), stdout);
  return 0;
}

}  // namespace panal::cli
