using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Mesh.Inference.Native;

/// <summary>Takes the hidden states behind a stage's last layer out of a decode. Every entry of the batch must be an output. For one thread.</summary>
/// <remarks>llama.cpp reorders a batch into micro-batches, and tells only for logits which entry they belong to. So each row's number is written over its logits.</remarks>
internal sealed unsafe partial class HiddenTap : IDisposable
{
    /// <summary>Tokens of every stage but the last. One logit carries the row's number, and the other shows that it was written here.</summary>
    public const int Vocabulary = 2;

    private const float Mark = 0.5f;

    private readonly byte[] _name;
    private readonly float[] _rows, _numbers;
    private readonly int _width, _capacity;
    private GCHandle _self;
    private int _copied, _numbered;
    private bool _isBroken;

    /// <param name="layers">Of the stage.</param>
    public HiddenTap(string architecture, int layers, int width, int batchTokens)
    {
        // Nemotron has an l_out too, but before the residual is added.
        _name = Encoding.UTF8.GetBytes($"{(architecture.StartsWith("nemotron_h", StringComparison.Ordinal) ? "nemotron_h_block_out" : "l_out")}-{layers - 1}");
        (_width, _capacity) = (width, batchTokens);
        _rows = GC.AllocateUninitializedArray<float>(width * batchTokens, pinned: true);
        _numbers = [.. Enumerable.Range(0, batchTokens).SelectMany(row => new[] { row, row + Mark })];
        _self = GCHandle.Alloc(this);
    }

    /// <summary>For each context whose decodes it shall see. None of them may decode after this is disposed.</summary>
    public ContextParams Attach(ContextParams parameters) =>
        parameters with { EvalCallback = (nint)(delegate* unmanaged[Cdecl]<GraphNode*, byte, nint, byte>)&OnTensor, EvalUser = GCHandle.ToIntPtr(_self) };

    /// <summary>Before each decode.</summary>
    public void Begin() => (_copied, _numbered, _isBroken) = (0, 0, false);

    /// <summary>Of a batch entry; valid until the next decode.</summary>
    /// <exception cref="InvalidOperationException">The decode did not have the expected tensors.</exception>
    public ReadOnlySpan<float> Row(ContextHandle context, int batchIndex)
    {
        if (!_isBroken && _copied == _numbered && (uint)batchIndex < (uint)_numbered)
        {
            var logits = context.Logits(batchIndex, Vocabulary);
            if (!Unsafe.IsNullRef(ref MemoryMarshal.GetReference(logits)) && (int)logits[0] is var row && (uint)row < (uint)_numbered && logits[1] == row + Mark)
                return _rows.AsSpan(row * _width, _width);
        }
        throw new InvalidOperationException("llama.cpp did not compute the hidden states of this stage in the expected form.");
    }

    public void Dispose()
    {
        if (_self.IsAllocated)
            _self.Free();
    }

    /// <summary>Called first to ask whether a tensor is wanted, and again when a wanted one is computed.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static byte OnTensor(GraphNode* tensor, byte asks, nint user)
    {
        var tap = (HiddenTap)GCHandle.FromIntPtr(user).Target!;
        var name = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(ggml_get_name(tensor));
        var isHidden = name.SequenceEqual(tap._name);
        if (asks != 0)
            return isHidden || name.SequenceEqual("result_output"u8) ? (byte)1 : (byte)0;
        tap._isBroken = tap._isBroken || !(isHidden ? tap.Copy(tensor) : tap.Number(tensor));
        return 1;
    }

    private bool Copy(GraphNode* tensor)
    {
        var rows = RowsOf(tensor, _width);
        if (rows <= 0 || rows > _capacity - _copied || _copied != _numbered)
            return false;
        fixed (float* to = &_rows[_copied * _width])
            ggml_backend_tensor_get(tensor, to, 0, (nuint)(rows * _width * sizeof(float)));
        _copied += (int)rows;
        return true;
    }

    private bool Number(GraphNode* tensor)
    {
        var rows = RowsOf(tensor, Vocabulary);
        if (rows <= 0 || rows != _copied - _numbered)
            return false;
        fixed (float* from = &_numbers[_numbered * Vocabulary])
            ggml_backend_tensor_set(tensor, from, 0, (nuint)(rows * Vocabulary * sizeof(float)));
        _numbered = _copied;
        return true;
    }

    /// <returns>0: it is no dense matrix of this width in single precision.</returns>
    private static long RowsOf(GraphNode* tensor, int width) =>
        tensor->Type == 0 && tensor->Shape[0] == width && tensor->Shape[2] * tensor->Shape[3] == 1 && ggml_is_contiguous(tensor) != 0 ? tensor->Shape[1] : 0;

    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial byte* ggml_get_name(GraphNode* tensor);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial byte ggml_is_contiguous(GraphNode* tensor);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial void ggml_backend_tensor_get(GraphNode* tensor, float* data, nuint offset, nuint bytes);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial void ggml_backend_tensor_set(GraphNode* tensor, float* data, nuint offset, nuint bytes);
}
