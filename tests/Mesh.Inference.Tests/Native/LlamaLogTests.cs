using System.Text;
using Mesh.Inference.Native;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Tests.Native;

public sealed class LlamaLogTests
{
    /// <summary>Lines of a real run, from a request that its client gave up.</summary>
    [Theory]
    [InlineData("graph_compute: ggml_backend_sched_graph_compute_async failed with error 1", true)]
    [InlineData("process_ubatch: failed to compute graph, compute status: 1", true)]
    [InlineData("llama_decode: failed to decode, ret = 2", true)]
    [InlineData("process_ubatch: failed to compute graph, compute status: -1", false)]
    [InlineData("llama_decode: failed to decode, ret = -3", false)]
    public void A_decode_that_was_given_up_is_no_warning(string line, bool isAbort) => Assert.Equal(isAbort, LlamaLog.IsAbort(line));

    [Theory]
    [InlineData("graph: MSA needs per-sequence streams -> running DENSE attention. Output may be degraded.", LogLevel.Warning)]
    [InlineData("load: GENERATION QUALITY WILL BE DEGRADED!", LogLevel.Warning)]
    [InlineData("llama_kv_cache_iswa: using full-size SWA cache", LogLevel.Debug)]
    public void A_warning_of_worse_answers_is_shown(string line, LogLevel shown) =>
        Assert.Equal(shown, LlamaLog.SeverityOf(level: 3, Encoding.UTF8.GetBytes(line)));
}
