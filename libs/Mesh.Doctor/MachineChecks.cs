using System.Globalization;
using System.Runtime.InteropServices;
using Mesh.Contracts.Settings;
using Mesh.Hub.Progress;
using Mesh.Inference;
using Mesh.Inference.Native;
using Mesh.Platform.Processes;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>The system, llama.cpp on its CPU, and its memory.</summary>
public static class MachineChecks
{
    /// <summary>About what the services take together, without their models.</summary>
    private const long MinMemory = 2_000_000_000;

    public static Finding System() => Finding.Ok("system",
        $"{RuntimeInformation.OSDescription}, {RuntimeInformation.RuntimeIdentifier}, {Environment.ProcessorCount} {(Environment.ProcessorCount == 1 ? "core" : "cores")}, "
        + $"{RuntimeInformation.FrameworkDescription}");

    public static Finding[] AppControl(bool isOn) => isOn
        ? [Finding.Warning("system", "Smart App Control is on, and may block the mesh's unsigned libraries.", SmartAppControl.Remedy)]
        : [];

    /// <param name="runtimeFault">See <see cref="VisualCpp.Fault"/>.</param>
    public static Finding Llama(string? runtimeFault)
    {
        if (runtimeFault is not null)
            return Finding.Error("llama.cpp", runtimeFault, VisualCpp.Remedy);
        try
        {
            // A bad driver would end this process.
            LlamaLibrary.TryChoose(LlamaBuild.ForCpu(NativeFolder.Find()));
            LlamaLibrary.EnsureLoaded();
            return Finding.Ok("llama.cpp", $"ggml {LlamaLibrary.Layout.GgmlVersion} ({LlamaLibrary.Layout.Origin}) loads from {LlamaLibrary.Folder}");
        }
        catch (ModelLoadException fault)
        {
            // These messages have the form "what is wrong: what to do".
            return fault.Message.Split(": ", 2) is [var wrong, var remedy] && !wrong.EndsWith("does not load", StringComparison.Ordinal)
                ? Finding.Error("llama.cpp", $"{wrong}.", $"To fix it: {remedy}")
                : Finding.Error("llama.cpp", fault.Message, "Install or build the mesh again, or set MESH_LLAMA_DIR to libraries that work here.");
        }
    }

    /// <exception cref="SettingException">The budget is no number.</exception>
    public static Finding Memory(IConfiguration settings)
    {
        var total = SystemMemory.Here.Bytes;
        var budget = new MemoryBudget(Bytes(settings, "Mesh:Worker:MemoryBudget")).Bytes;
        var found = $"{Sizes.Of(total)}, with a budget of {Sizes.Of(budget)} for models";
        return budget > total ? Finding.Warning("memory", $"{found}. That is more than the machine has.", "Lower Mesh__Worker__MemoryBudget, or remove it.")
            : budget < 1_000_000 ? Finding.Warning("memory", $"{found}. No model fits.", "Mesh__Worker__MemoryBudget is in bytes. Raise it, or remove it.")
            : total < MinMemory ? Finding.Warning("memory", $"{found}. The mesh may run out of memory.", $"Give the machine or container at least {Sizes.Of(MinMemory)}.")
            : Finding.Ok("memory", found);
    }

    /// <returns>0 if it is not set.</returns>
    /// <exception cref="SettingException">It is no number.</exception>
    public static long Bytes(IConfiguration settings, string name) => settings[name] is not { Length: > 0 } given ? 0
        : long.TryParse(given, CultureInfo.InvariantCulture, out var bytes) && bytes >= 0 ? bytes
        : throw new SettingException($"{name.Replace(":", "__")} is '{given}'; it must be a number of bytes.");
}
