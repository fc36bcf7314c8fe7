"""A precompiled header, made with the very flags that Bazel gives to every compilation.

GCC takes a precompiled header only where it was made with the same flags, and leaves it out without a word elsewhere;
`-Winvalid-pch` makes that an error here.
"""

load("@bazel_tools//tools/build_defs/cc:action_names.bzl", "ACTION_NAMES")
load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

def _precompiled_header_impl(ctx):
    header = ctx.actions.declare_file(ctx.label.name + ".h")
    lines = ["#include %s" % (name if name.startswith("<") else '"%s"' % name) for name in ctx.attr.headers]
    ctx.actions.write(header, "#pragma once\n" + "\n".join(lines) + "\n")

    toolchain = find_cpp_toolchain(ctx)
    merged = cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in ctx.attr.deps]).compilation_context
    features = cc_common.configure_features(
        ctx = ctx,
        cc_toolchain = toolchain,
        requested_features = ctx.features,
        unsupported_features = ctx.disabled_features,
    )
    flags = cc_common.get_memory_inefficient_command_line(
        feature_configuration = features,
        action_name = ACTION_NAMES.cpp_compile,
        variables = cc_common.create_compile_variables(
            feature_configuration = features,
            cc_toolchain = toolchain,
            user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + ctx.attr.copts,
            quote_include_directories = depset([".", ctx.bin_dir.path]),
            preprocessor_defines = merged.defines,
            use_pic = True,
        ),
    )
    compiled = ctx.actions.declare_file(header.basename + ".gch")
    ctx.actions.run(
        executable = cc_common.get_tool_for_action(feature_configuration = features, action_name = ACTION_NAMES.cpp_compile),
        # With -MD the header tells what it was made of, and so does, by -fpch-deps, whatever is compiled with it. Else
        # Bazel would take an object for new whose messages have changed.
        arguments = flags + ["-MD", "-MF", "/dev/null", "-x", "c++-header", header.path, "-o", compiled.path],
        inputs = depset([header], transitive = [merged.headers, toolchain.all_files]),
        outputs = [compiled],
        use_default_shell_env = True,
        mnemonic = "CppPrecompile",
        progress_message = "Precompiling %s" % header.short_path,
    )
    return [
        DefaultInfo(files = depset([compiled])),
        CcInfo(compilation_context = cc_common.create_compilation_context(
            headers = depset([header, compiled], transitive = [merged.headers]),
        )),
    ]

precompiled_header = rule(
    implementation = _precompiled_header_impl,
    attrs = {
        "copts": attr.string_list(),
        "deps": attr.label_list(providers = [CcInfo]),
        "headers": attr.string_list(mandatory = True),
        "_cc_toolchain": attr.label(default = Label("@bazel_tools//tools/cpp:current_cc_toolchain")),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
    incompatible_use_toolchain_transition = True,
)
