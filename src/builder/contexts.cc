#include "builder/contexts.h"

namespace panal {

void BuildContexts::set_main(BuildContext context) {
  main_ = std::move(context);
  main_state_ = State::kComplete;
}

Task<Result<BuildContext>> BuildContexts::load_main(std::optional<std::vector<std::string>> paths) {
  // A classic build has no client to load from. Its whole context came through set_main().
  if (!client_) co_return main_;
  auto lock = co_await mutex_.lock(loop_);
  const State required = paths ? State::kPartial : State::kComplete;
  // One partial transfer is enough, because each caller lists the paths of the whole plan, not of one step.
  if (main_state_ >= required) co_return main_;

  // A step with only here-documents or URLs reads no path, but it still needs a directory.
  if (paths && paths->empty()) {
    if (main_.root.empty()) {
      CO_TRY(main_.root, workspace_.new_dir("context", 0755));
    }
    co_return main_;
  }
  CO_TRY(main_, co_await client_->load_context(std::move(paths)));
  main_state_ = required;
  co_return main_;
}

Task<Result<std::optional<NamedContext>>> BuildContexts::find_named(std::string name) {
  if (!client_ || name.empty()) co_return std::nullopt;
  CO_TRY(auto named, co_await client_->find_named_context(std::move(name)));
  if (!named) co_return std::nullopt;

  // A URL or an image name still has to be resolved to files or an image ID. Any other context is complete.
  if (!named->url.empty()) {
    auto lock = co_await mutex_.lock(loop_);
    if (!downloads_.contains(named->url)) {
      CO_TRY(downloads_[named->url], co_await fetcher_.fetch(named->url));
    }
    named->files = downloads_[named->url];
  } else if (named->image_name == "scratch") {
    CO_TRY(named->files.root, workspace_.new_dir("scratch", 0755));
  } else if (!named->image_name.empty()) {
    const ProgressCallback discard_progress = [](const ProgressLine&) {};
    CO_TRY(named->image_id, co_await base_images_.ensure(named->image_name, platform_, discard_progress));
  }
  co_return named;
}

}  // namespace panal
