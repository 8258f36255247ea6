// What becomes of a build's result: it gets its names, is pushed, or goes to the client as files.
#include "base/json.h"
#include "base/text.h"
#include "build/buildkit/session/send_files.h"
#include "build/buildkit/solve.h"
#include "image/reference.h"

namespace panal {

// "linux/arm64/v8" as the name of a folder
static std::string folder_of(const ImagePlatform& platform) {
  std::string out = platform.text();
  std::ranges::replace(out, '/', '_');
  return out;
}

Task<Result<>> KitSolve::hand_out(const KitOutput& output, size_t number, kit::SolveResponse& out) {
  switch (output.kind) {
    case KitOutput::Kind::kFolder:
    case KitOutput::Kind::kTar:
      co_return co_await send_files(output, number);
    case KitOutput::Kind::kArchive:
      co_return co_await send_archive_of(output, number);
    case KitOutput::Kind::kLayout:
      co_return co_await write_layout(output, out);
    case KitOutput::Kind::kImage:
      break;
  }
  CO_TRYV(co_await name_image(output, out));
  if (output.push) CO_TRYV(co_await push_names(output, out));
  co_return Result<>{};
}

Task<Result<>> KitSolve::name_image(const KitOutput& output, kit::SolveResponse& out) {
  const std::string vertex = progress.open("exporting to image");
  progress.status(vertex, "exporting layers", 0, 0, true);
  for (const auto& target : targets_) progress.status(vertex, "writing image " + target.image_id, 0, 0, true);
  std::vector<std::string> names;
  for (const auto& name : output.names) {
    CO_TRY(const ImageRef ref, parse_reference(name));
    names.push_back(ref.full());
    progress.status(vertex, "naming to " + names.back(), 0, 0, true);
  }
  progress.done(vertex);
  auto& told = *out.mutable_exported();
  if (!several_) told["containerimage.digest"] = told["containerimage.config.digest"] = targets_[0].image_id;
  if (!names.empty()) told["image.name"] = join(names, ",");
  co_return Result<>{};
}

// Of several platforms each image goes by its digest, and the name gets their index.
Task<Result<std::string>> KitSolve::push_as(const KitOutput& output, const ImageRef& ref,
                                            const std::string& vertex) {
  const RegistryAuth auth = (co_await credentials(ref.domain)).value_or(RegistryAuth{});
  const auto report = [&](const ProgressLine& line) { progress.layer(vertex, "pushing layer", line); };
  if (!several_)
    co_return co_await p_.push.push_image(targets_[0].image_id, ref, auth, session_->gone(), report);
  std::vector<ImagePush::PlatformImage> images;
  for (const auto& target : targets_) images.push_back({target.image_id, target.platform});
  co_return co_await p_.push.push_index(std::move(images), ref, auth, session_->gone(), report,
                                        output.index_annotations);
}

Task<Result<>> KitSolve::push_names(const KitOutput& output, kit::SolveResponse& out) {
  for (const auto& name : output.names) {
    CO_TRY(ImageRef ref, parse_tagged(name));
    if (output.by_digest) ref.tag.clear();
    const std::string vertex = progress.open("pushing " + ref.full());
    const auto manifest = co_await push_as(output, ref, vertex);
    progress.done(vertex, manifest ? "" : manifest.error().message);
    if (!manifest) co_return std::unexpected(manifest.error());
    (*out.mutable_exported())["containerimage.digest"] = p_.layers.sha256(*manifest);
  }
  co_return Result<>{};
}

Task<Result<>> KitSolve::send_files(const KitOutput& output, size_t number) {
  const bool tar = output.kind == KitOutput::Kind::kTar;
  const std::string vertex =
      progress.open(tar ? "exporting to client tarball" : "exporting to client directory");
  const std::string status = tar ? "sending tarball" : "copying files";
  int64_t bytes = 0;
  const auto sent = [&](int64_t total) { progress.status(vertex, status, bytes = total, 0, false); };
  const auto work = [&]() -> Task<Result<>> {
    std::map<std::string, std::string> roots;
    for (const auto& target : targets_) {
      CO_TRY(const std::string root, co_await target.build->result_root(target.image_id));
      roots[output.platform_split.value_or(several_ || parse_bool(option("multi-platform")) == true)
                ? folder_of(target.platform)
                : ""] = root;
    }
    if (!tar) co_return co_await send_folders(p_.loop, *session_, number, roots, sent);
    CO_TRY(const Tree tree, co_await targets_[0].build->tree_of(roots));
    const auto pack = [&](Sink sink) { return p_.files.export_root(tree, std::move(sink)); };
    co_return co_await send_archive(*session_, number, pack, sent);
  };
  auto done = co_await work();
  progress.status(vertex, status, bytes, 0, true);
  progress.done(vertex, done ? "" : done.error().message);
  co_return done;
}

Task<Result<>> KitSolve::send_archive_of(const KitOutput& output, size_t number) {
  const std::string vertex = progress.open("exporting to image archive");
  Images::Saved image;
  image.index_annotations = output.index_annotations;
  for (const auto& target : targets_) image.ids.push_back(target.image_id);
  for (const auto& name : output.names) {
    CO_TRY(const ImageRef ref, parse_tagged(name));
    image.tags.insert(ref.familiar());
  }
  int64_t bytes = 0;
  const auto sent = [&](int64_t total) {
    progress.status(vertex, "sending tarball", bytes = total, 0, false);
  };
  const auto pack = [&](Sink sink) { return p_.images.pack({image}, std::move(sink)); };
  auto done = co_await send_archive(*session_, number, pack, sent);
  progress.status(vertex, "sending tarball", bytes, 0, true);
  progress.done(vertex, done ? "" : done.error().message);
  co_return done;
}

// The client adds the descriptor to the directory's index.json, under the image's names.
Task<Result<>> KitSolve::write_layout(const KitOutput& output, kit::SolveResponse& out) {
  const std::string vertex = progress.open("exporting to oci image format");
  ClientLayout layout(p_.loop, p_.images, p_.layers, KitContent(session_, "export"));
  std::vector<std::string> ids;
  for (const auto& target : targets_) ids.push_back(target.image_id);
  const auto written = several_ ? co_await layout.write_index(ids, output.index_annotations)
                                : co_await layout.write_image(ids[0]);
  progress.done(vertex, written ? "" : written.error().message);
  CO_TRYV(written);

  std::vector<std::string> names;
  for (const auto& name : output.names) {
    CO_TRY(const ImageRef ref, parse_tagged(name));
    names.push_back(ref.full());
  }
  auto& response = *out.mutable_exported();
  response["containerimage.digest"] = written->digest;
  response["containerimage.descriptor"] = base64(descriptor_json(*written));
  if (!several_) response["containerimage.config.digest"] = ids[0];
  if (!names.empty()) response["image.name"] = join(names, ",");
  co_return Result<>{};
}

}  // namespace panal
