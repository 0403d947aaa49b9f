using Mesh.Contracts.Requests;

namespace Router.Api.Http.Json;

/// <summary>Bounds the large bodies of all open requests together: a request keeps its text while it waits, and hundreds may wait. Safe for concurrent use.</summary>
internal sealed class BodyBudget(long maxBytes = 512 << 20)
{
    /// <summary>So much of each body is not counted, so that large requests never shut out small ones. The limit on connections bounds it.</summary>
    public const int FreeBytes = 64 << 10;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    private readonly long _maxBytes = maxBytes;
    private long _bytes;

    /// <summary>It lasts as long as the request.</summary>
    public static Share ShareOf(HttpContext context)
    {
        var share = new Share(context.RequestServices.GetRequiredService<BodyBudget>());
        context.Response.RegisterForDispose(share);
        return share;
    }

    /// <summary>One request's part. Disposing it gives that back.</summary>
    public sealed class Share(BodyBudget budget) : IDisposable
    {
        private long _counted;

        /// <exception cref="ApiException">Busy: the budget is used up.</exception>
        public void GrowTo(long length)
        {
            var more = length - FreeBytes - _counted;
            if (more <= 0)
                return;
            _counted += more;
            if (Interlocked.Add(ref budget._bytes, more) <= budget._maxBytes)
                return;
            Dispose();
            throw ApiErrors.Busy($"Too many large requests are open. Together they may have {budget._maxBytes >> 20} MiB. Please try again later.", RetryAfter);
        }

        public void Dispose() => Interlocked.Add(ref budget._bytes, -Interlocked.Exchange(ref _counted, 0));
    }
}
