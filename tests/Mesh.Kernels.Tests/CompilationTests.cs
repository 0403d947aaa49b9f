using System.Runtime;
using Mesh.Kernels.Products;
using Mesh.Kernels.Tests.Products;

namespace Mesh.Kernels.Tests;

public sealed class CompilationTests
{
    [KernelFact]
    public void A_prepared_type_compiles_nothing_for_any_batch() => Team.WithEach(team =>
    {
        Compilation.Prepare(team.Workspace.Instructions, [WeightType.Q5_K]);

        for (var tokens = 1; tokens <= 9; tokens++)
        {
            using var product = new ProductCase(WeightType.Q5_K, blocks: 2, rows: 40, tokens, new(1));
            var compiled = JitInfo.GetCompiledMethodCount(currentThread: true);
            team.Workspace.Run(product.Product, 0, 1);
            Assert.Equal(compiled, JitInfo.GetCompiledMethodCount(currentThread: true));
        }
    });
}
