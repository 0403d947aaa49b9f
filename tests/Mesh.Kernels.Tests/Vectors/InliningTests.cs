using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Mesh.Kernels.Tests.Vectors;

/// <summary>Past its limit of locals the compiler stops inlining without a word, and a kernel's vectors go through memory.</summary>
public sealed partial class InliningTests
{
    [KernelFact, Trait("Suite", "Full")]
    public async Task No_kernel_calls_an_operation_of_vectors()
    {
        var listing = Path.GetTempFileName();
        try
        {
            // Only a new runtime writes listings. The other tests compile every kernel.
            // Listings of two threads can mix, so the tests that call operations themselves are left out.
            const string Filter = $"Suite!=Full&FullyQualifiedName!~{nameof(FloatsTests)}";
            var start = new ProcessStartInfo("dotnet", ["test", typeof(InliningTests).Assembly.Location, "--filter", Filter])
            {
                Environment = { ["DOTNET_JitDisasm"] = "Mesh.Kernels.*:*", ["DOTNET_JitStdOutFile"] = listing },
                RedirectStandardOutput = true,
            };
            using var tests = Process.Start(start)!;
            await tests.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(10));

            string[] kernels = [.. (await File.ReadAllTextAsync(listing)).Split("; Assembly listing for method ").Where(IsKernel)];

            Assert.Contains(kernels, kernel => kernel.StartsWith("Mesh.Kernels.Products.RowProduct", StringComparison.Ordinal));
            Assert.Empty(kernels.Where(kernel => VectorCall().IsMatch(kernel)).Select(kernel => kernel[..kernel.IndexOf('(')]));
        }
        finally
        {
            File.Delete(listing);
        }
    }

    private static bool IsKernel(string method) =>
        method.Split('\n', 2)[0].TrimEnd().EndsWith("(FullOpts)", StringComparison.Ordinal)
        && !method.StartsWith("Mesh.Kernels.Tests", StringComparison.Ordinal);

    [GeneratedRegex(@"call +\[Mesh\.Kernels\.Vectors\.(Zmm|Ymm|Pair|Floats|Accumulators)")]
    private static partial Regex VectorCall();
}
