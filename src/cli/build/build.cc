#include "cli/build/build.h"

#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "base/text.h"
#include "cli/build/progress/subrequest.h"
#include "cli/build/session/content_store.h"
#include "cli/build/solve.h"
#include "cli/files/output_file.h"
#include "cli/format/json.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

/// What has become of it, for programs.
std::string metadata_of(const BuildEnd& end) {
  JsonObject out{{"buildx.build.ref", "default/default/" + end.ref}};
  for (const auto& [name, value] : end.exported) {
    const auto decoded = name.ends_with(".descriptor") ? unbase64(value) : std::nullopt;
    const auto json = decoded ? parse_json(*decoded) : Result<Json>(Json(value));
    out[name] = json ? *json : Json(value);
  }
  return pretty(out, "  ");
}

std::string image_of(const BuildEnd& end) {
  for (const char* name : {"containerimage.config.digest", "containerimage.digest"})
    if (const auto found = end.exported.find(name); found != end.exported.end()) return found->second;
  return "";
}

int tell_failure(const Trace& trace, const BuildEnd& end, bool all) {
  show_failure(trace, all);
  const FailedPlace& place = end.place;
  if (place.first > 0)
    std::fputs(harmless(excerpt(place.file, place.text, place.first, place.last)).c_str(), stderr);
  complain("ERROR: failed to build: failed to solve: " + end.error);
  return end.cancelled ? 130 : 1;
}

// The builder writes the blobs of `--output type=oci,tar=false`, and the client names the image in
// index.json.
Result<> tag_layout(const BuildWish& wish, const BuildEnd& end) {
  const auto directory = wish.offer.blobs.find("export");
  const auto descriptor = end.exported.find("containerimage.descriptor");
  if (directory == wish.offer.blobs.end() || descriptor == end.exported.end()) return {};
  const auto names = end.exported.find("image.name");
  for (const auto& name : split(names == end.exported.end() ? ":latest" : names->second, ','))
    TRYV(BlobFolder(directory->second)
             .tag(unbase64(descriptor->second).value_or(""), name.substr(name.rfind(':') + 1)));
  return {};
}

Result<int> build_modern(Session& s, Stream builder) {
  if (s.args.on("squash"))
    complain(
        "WARNING: --squash has no effect with BuildKit: use a multi-stage Dockerfile, or DOCKER_BUILDKIT=0");
  auto wish = build_wish(s);
  if (!wish) return fail(wish.error().code, "ERROR: failed to build: " + wish.error().message);
  const bool quiet = s.args.on("quiet");
  std::string how = s.args.get("progress");
  if (!s.args.has("progress") && !environment("BUILDKIT_PROGRESS").empty())
    how = environment("BUILDKIT_PROGRESS");
  if (quiet && s.args.has("progress") && how != "quiet" && how != "auto")
    return fail(Code::kInvalid, "ERROR: progress=" + how + " and quiet cannot be used together");
  if (quiet) how = "quiet";
  Trace trace;
  TRY(const auto display, display_of(how, trace));
  TRY(const BuildEnd end, run_build(s.engine, std::move(builder), *wish, trace, *display));
  if (end.failed) return tell_failure(trace, end, how != "plain" && ::isatty(2));
  if (const auto cache = end.exported.find("cache.manifest"); cache != end.exported.end())
    for (const auto& [folder, tag] : wish->cache_tags) TRYV(BlobFolder(folder).tag(cache->second, tag));
  TRYV(tag_layout(*wish, end));
  if (wish->is_question()) return show_answers(end.answers, wish->dockerfile);
  if (how != "quiet" && how != "rawjson") show_warnings(trace, s.args.on("debug"));
  const std::string image = image_of(end);
  if (quiet) std::puts(image.c_str());
  if (s.args.has("iidfile")) TRYV(write_file(s.args.get("iidfile"), image, 0644));
  const auto write_metadata = [&end](int fd) { return write_all(fd, metadata_of(end)); };
  if (s.args.has("metadata-file")) TRYV(write_output_file(s.args.get("metadata-file"), 0644, write_metadata));
  return 0;
}

}  // namespace

// Docker's clients take the classic route, too, when DOCKER_BUILDKIT says so.
Result<int> build_image(Session& s) {
  const std::string wanted = environment("DOCKER_BUILDKIT");
  const std::string old = classic_flag(s.args), modern = modern_flag(s.args);
  const auto refused = [&](const std::string& why) {
    return fail(Code::kInvalid, "--" + modern + " requires BuildKit, but " + why);
  };
  if (!old.empty() || parse_bool(wanted) == false) {
    if (modern.empty()) return build_classic(s);
    return refused(old.empty()
                       ? "DOCKER_BUILDKIT=" + wanted + " selects the classic builder; unset the variable"
                       : "--" + old + " requires the classic builder");
  }
  auto builder = connect_builder(s.engine);
  if (builder) return build_modern(s, std::move(*builder));
  if (builder.error().code != Code::kUnsupported) return fail(builder.error());
  return modern.empty() ? build_classic(s) : refused("the daemon has only the classic builder");
}

}  // namespace panal::cli
