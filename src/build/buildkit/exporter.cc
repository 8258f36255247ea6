// Exports the result of a solve: it reports and pushes the image, or sends it to the client as files, an
// archive or an OCI layout.
#include "base/json.h"
#include "base/text.h"
#include "build/buildkit/session/send_files.h"
#include "build/buildkit/solve.h"
#include "image/reference.h"

namespace panal {

// Turns "linux/arm64/v8" into "linux_arm64_v8".
static std::string platform_dir_name(const ImagePlatform& platform) {
  std::string out = platform.text();
  std::ranges::replace(out, '/', '_');
  return out;
}

Task<Result<>> BuildKitSolve::export_output(const BuildOutput& output, size_t exporter_index,
                                            kit::SolveResponse& out) {
  switch (output.kind) {
    case BuildOutput::Kind::kDirectory:
    case BuildOutput::Kind::kTar:
      co_return co_await export_files(output, exporter_index);
    case BuildOutput::Kind::kArchive:
      co_return co_await export_archive(output, exporter_index);
    case BuildOutput::Kind::kLayout:
      co_return co_await export_layout(output, out);
    case BuildOutput::Kind::kImage:
      break;
  }
  CO_TRYV(co_await report_image_export(output, out));
  if (output.push) CO_TRYV(co_await push_names(output, out));
  co_return Result<>{};
}

Task<Result<>> BuildKitSolve::report_image_export(const BuildOutput& output, kit::SolveResponse& out) {
  const std::string vertex = progress.start_vertex("exporting to image");
  progress.report_status(vertex, "exporting layers", 0, 0, true);
  for (const auto& target : targets_)
    progress.report_status(vertex, "writing image " + target.image_id, 0, 0, true);
  std::vector<std::string> names;
  for (const auto& name : output.names) {
    CO_TRY(const ImageRef ref, parse_reference(name));
    names.push_back(ref.full());
    progress.report_status(vertex, "naming to " + names.back(), 0, 0, true);
  }
  progress.finish_vertex(vertex);
  auto& response = *out.mutable_exported();
  if (!multi_platform_)
    response["containerimage.digest"] = response["containerimage.config.digest"] = targets_[0].image_id;
  if (!names.empty()) response["image.name"] = join(names, ",");
  co_return Result<>{};
}

// In a multi-platform build, each image is pushed by digest, and the tag refers to their index.
Task<Result<std::string>> BuildKitSolve::push_as(const BuildOutput& output, const ImageRef& ref,
                                                 const std::string& vertex) {
  const RegistryAuth auth = (co_await get_credentials(ref.domain)).value_or(RegistryAuth{});
  const auto report = [&](const ProgressLine& line) { progress.report_layer(vertex, "pushing layer", line); };
  if (!multi_platform_)
    co_return co_await deps_.push.push_image(targets_[0].image_id, ref, auth, session_->closed(), report);
  std::vector<ImagePusher::PlatformImage> images;
  for (const auto& target : targets_) images.push_back({target.image_id, target.platform});
  co_return co_await deps_.push.push_index(std::move(images), ref, auth, session_->closed(), report,
                                           output.index_annotations);
}

Task<Result<>> BuildKitSolve::push_names(const BuildOutput& output, kit::SolveResponse& out) {
  for (const auto& name : output.names) {
    CO_TRY(ImageRef ref, parse_tagged_reference(name));
    if (output.by_digest) ref.tag.clear();
    const std::string vertex = progress.start_vertex("pushing " + ref.full());
    const auto manifest = co_await push_as(output, ref, vertex);
    progress.finish_vertex(vertex, manifest ? "" : manifest.error().message);
    if (!manifest) co_return std::unexpected(manifest.error());
    (*out.mutable_exported())["containerimage.digest"] = deps_.layers.sha256(*manifest);
  }
  co_return Result<>{};
}

Task<Result<>> BuildKitSolve::export_files(const BuildOutput& output, size_t exporter_index) {
  const bool as_tar = output.kind == BuildOutput::Kind::kTar;
  const std::string vertex =
      progress.start_vertex(as_tar ? "exporting to client tarball" : "exporting to client directory");
  const std::string status = as_tar ? "sending tarball" : "copying files";
  int64_t bytes = 0;
  const auto on_progress = [&](int64_t total) {
    progress.report_status(vertex, status, bytes = total, 0, false);
  };
  const auto work = [&]() -> Task<Result<>> {
    std::map<std::string, std::string> roots;
    for (const auto& target : targets_) {
      CO_TRY(const std::string root, co_await target.build->mount_result(target.image_id));
      roots[output.platform_split.value_or(multi_platform_ || parse_bool(option("multi-platform")) == true)
                ? platform_dir_name(target.platform)
                : ""] = root;
    }
    if (!as_tar)
      co_return co_await send_directories(deps_.loop, *session_, exporter_index, roots, on_progress);
    CO_TRY(const RootfsView tree, co_await targets_[0].build->combine_roots(roots));
    const auto write_archive = [&](Sink sink) { return deps_.files.export_rootfs(tree, std::move(sink)); };
    co_return co_await send_archive(*session_, exporter_index, write_archive, on_progress);
  };
  auto result = co_await work();
  progress.report_status(vertex, status, bytes, 0, true);
  progress.finish_vertex(vertex, result ? "" : result.error().message);
  co_return result;
}

Task<Result<>> BuildKitSolve::export_archive(const BuildOutput& output, size_t exporter_index) {
  const std::string vertex = progress.start_vertex("exporting to image archive");
  Images::ArchiveEntry image;
  image.index_annotations = output.index_annotations;
  for (const auto& target : targets_) image.ids.push_back(target.image_id);
  for (const auto& name : output.names) {
    CO_TRY(const ImageRef ref, parse_tagged_reference(name));
    image.tags.insert(ref.familiar());
  }
  int64_t bytes = 0;
  const auto on_progress = [&](int64_t total) {
    progress.report_status(vertex, "sending tarball", bytes = total, 0, false);
  };
  const auto write_archive = [&](Sink sink) { return deps_.images.write_archive({image}, std::move(sink)); };
  auto result = co_await send_archive(*session_, exporter_index, write_archive, on_progress);
  progress.report_status(vertex, "sending tarball", bytes, 0, true);
  progress.finish_vertex(vertex, result ? "" : result.error().message);
  co_return result;
}

// The client adds the descriptor to the directory's index.json, under the image's names.
Task<Result<>> BuildKitSolve::export_layout(const BuildOutput& output, kit::SolveResponse& out) {
  const std::string vertex = progress.start_vertex("exporting to oci image format");
  ClientOciLayout layout(deps_.loop, deps_.images, deps_.layers, ClientContentStore(session_, "export"));
  std::vector<std::string> ids;
  for (const auto& target : targets_) ids.push_back(target.image_id);
  const auto written = multi_platform_ ? co_await layout.write_index(ids, output.index_annotations)
                                       : co_await layout.write_image(ids[0]);
  progress.finish_vertex(vertex, written ? "" : written.error().message);
  CO_TRYV(written);

  std::vector<std::string> names;
  for (const auto& name : output.names) {
    CO_TRY(const ImageRef ref, parse_tagged_reference(name));
    names.push_back(ref.full());
  }
  auto& response = *out.mutable_exported();
  response["containerimage.digest"] = written->digest;
  response["containerimage.descriptor"] = base64_encode(descriptor_json(*written));
  if (!multi_platform_) response["containerimage.config.digest"] = ids[0];
  if (!names.empty()) response["image.name"] = join(names, ",");
  co_return Result<>{};
}

}  // namespace panal
