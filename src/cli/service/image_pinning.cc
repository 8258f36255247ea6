// A service's image is pinned to what the registry has now, so that every node runs the same.
#include "cli/image/reference.h"
#include "cli/service/spec.h"
#include "client/credentials.h"

namespace panal::cli {

static void pin(const Json& known, std::string& image, JsonObject& task) {
  image += "@" + text_at(known, {"Descriptor", "digest"});
  JsonArray platforms;
  for (const auto& platform : array_at(known, {"Platforms"})) {
    std::string machine = text_at(platform, {"architecture"});
    platforms.push_back(JsonObject{{"Architecture", machine}, {"OS", text_at(platform, {"os"})}});
  }
  if (!platforms.empty()) inner_object(task, "Placement")["Platforms"] = platforms;
}

Result<> set_image(const ImageLook& look, const std::string& given, JsonObject& spec,
                   const std::function<void(const std::string&)>& warn) {
  ImageName name = split_name(given);
  if (name.tag.empty() && name.digest.empty()) name.tag = "latest";
  // The spec holds the short name of a Docker Hub image, so that both spellings give the same spec.
  for (const std::string_view prefix : {"docker.io/", "index.docker.io/"})
    if (name.repository.starts_with(prefix)) name.repository.erase(0, prefix.size());
  if (name.repository.starts_with("library/") && name.repository.find('/', 8) == std::string::npos)
    name.repository.erase(0, 8);
  std::string image = name.text();
  JsonObject& task = inner_object(spec, "TaskTemplate");
  if (look.asks && name.digest.empty()) {
    Headers auth;
    if (look.shows_login) auth = auth_for_image(look.config, name.repository);
    const auto answer = look.engine.call("GET", "/distribution/" + image + "/json", "", auth);
    const auto known = answer ? parse_json(*answer) : Result<Json>(fail(answer.error()));
    if (known)
      pin(*known, image, task);
    else
      warn(
          "image " + image +
          " could not be accessed on a registry to record\nits digest. Each node will access " + image +
          " independently,\npossibly leading to different nodes running different\nversions of the image.\n");
  }
  inner_object(task, "ContainerSpec")["Image"] = image;
  return {};
}

Result<> set_image(Session& s, const std::string& image, JsonObject& spec) {
  const ImageLook look{s.engine, s.config, !s.args.on("no-resolve-image"), s.args.on("with-registry-auth")};
  return set_image(look, image, spec, complain);
}

}  // namespace panal::cli
