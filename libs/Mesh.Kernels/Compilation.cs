using Mesh.Kernels.Attending;
using Mesh.Kernels.Products;
using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels;

/// <summary>Each kernel is compiled at its first call, which takes about 10 ms. A model needs about forty.</summary>
public static unsafe class Compilation
{
    /// <summary>Runs each of a model's kernels on zeros, in the order in which a first answer needs them.</summary>
    public static void Prepare(InstructionSet instructions, IReadOnlyCollection<WeightType> types)
    {
        const int Columns = 256, Bytes = Columns * sizeof(float);
        using var workspace = new Workspace(instructions);
        fixed (byte* zeros = new byte[Bytes], results = new byte[Bytes])
            foreach (var tokens in (ReadOnlySpan<int>)[1, 9, 4, 2, 3, 5, 6, 7])
            {
                // Without strides, all rows are the same one.
                var inputs = new View { Data = zeros, Columns = Columns, Rows = tokens, Matrices = 1, Batches = 1 };
                var (row, outputs) = (inputs with { Rows = 1 }, inputs with { Data = results, Columns = 1 });
                foreach (var type in types)
                    workspace.Run(new Product { Type = type, Weights = row, Inputs = inputs, Outputs = outputs }, 0, 1);
                workspace.Run(new Attention { Queries = inputs, Keys = row, Values = row, Mask = inputs with { Columns = 1 }, Outputs = outputs }, 0, 1);
            }
    }
}
