// Formats instructions for an image's history. The text is also part of a step's cache key, so a change to
// the format invalidates existing build caches.
#pragma once
#include "dockerfile/config_instructions.h"

namespace panal {

// Returns the history text of an instruction that changes the config. Call it after the instruction has been
// applied to `draft`, except for ENV. Variables are expanded wherever they take effect.
Result<std::string> history_text(const Instruction& instruction, const ImageDraft& draft, char escape,
                                 const Variables& variables);
// Marks the text of a step that runs no command, as Docker does: "/bin/sh -c #(nop) ...".
std::string nop_history_text(const ImageDraft& draft, const std::string& text);

}  // namespace panal
