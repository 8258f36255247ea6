# Defines panal_parsers, a copy of the layers that parse untrusted input, with AddressSanitizer, UndefinedBehaviorSanitizer and the
# fuzzers' coverage counters. A test program that links it before the other libraries uses this copy. Sanitizing all layers takes
# too long to compile for CI.

add_library(parser_options INTERFACE)
target_compile_options(parser_options INTERFACE ${address_sanitizer} -fsanitize=fuzzer-no-link -g1)
target_compile_definitions(parser_options INTERFACE _GLIBCXX_ASSERTIONS)

add_library(pch_parsers OBJECT EXCLUDE_FROM_ALL src/base/pch.cc)
target_precompile_headers(pch_parsers PRIVATE ${common_headers})
target_link_libraries(pch_parsers PRIVATE parser_options)
set_target_properties(pch_parsers PROPERTIES EXPORT_COMPILE_COMMANDS OFF)

add_library(panal_parsers STATIC EXCLUDE_FROM_ALL)
foreach(layer base model io compose filesync filetree raft image network dockerfile unpack)
  get_target_property(sources panal_${layer} SOURCES)
  target_sources(panal_parsers PRIVATE ${sources})
  target_link_libraries(panal_parsers PUBLIC panal_${layer})
endforeach()
target_precompile_headers(panal_parsers REUSE_FROM pch_parsers)
target_link_libraries(panal_parsers PRIVATE parser_options)
target_link_options(panal_parsers INTERFACE -fsanitize=address,undefined)
set_target_properties(panal_parsers PROPERTIES UNITY_BUILD ${PANAL_BATCHES} UNITY_BUILD_MODE GROUP EXPORT_COMPILE_COMMANDS OFF)
