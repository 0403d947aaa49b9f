using Mesh.Contracts.Requests;

namespace Router.Api.Http.Json;

/// <summary>Bounds the large bodies of all open requests together: a request keeps its text while it waits, and hundreds may wait. Safe for concurrent use.</summary>
internal sealed class BodyBudget(long maxBytes = 512 << 20)
{
    /// <summary>So much of each body is not counted, so that large requests never shut out small ones. The limit on connections bounds it.</summary>
    public const int FreeBytes = 64 << 10;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _ofCallers = [];
    private long _bytes;

    public Func<HttpContext, string> CallerOf { get; init; } = _ => "";

    /// <summary>It lasts as long as the request.</summary>
    public static Share ShareOf(HttpContext context)
    {
        var budget = context.RequestServices.GetRequiredService<BodyBudget>();
        var share = new Share(budget, budget.CallerOf(context));
        context.Response.RegisterForDispose(share);
        return share;
    }

    /// <summary>Half as much again is kept for callers who hold at most a quarter, so that one caller cannot shut out the others.</summary>
    /// <returns>Whether the budget holds afterwards.</returns>
    private bool Add(string caller, long bytes)
    {
        lock (_gate)
        {
            var own = _ofCallers[caller] = _ofCallers.GetValueOrDefault(caller) + bytes;
            if (own == 0)
                _ofCallers.Remove(caller);
            return (_bytes += bytes) <= maxBytes + (own <= maxBytes / 4 ? maxBytes / 2 : 0);
        }
    }

    private ApiException Full() =>
        ApiErrors.Busy($"Too many large requests are open. Together they may have {maxBytes >> 20} MiB. Please try again later.", RetryAfter);

    /// <summary>One request's part. Disposing it gives that back.</summary>
    public sealed class Share(BodyBudget budget, string caller) : IDisposable
    {
        private long _counted, _added;

        /// <exception cref="ApiException">Busy: the budget is used up.</exception>
        public void GrowTo(long length)
        {
            var more = length - FreeBytes - _counted;
            if (more <= 0)
                return;
            _counted += more;
            if (budget.Add(caller, more))
                return;
            Dispose();
            throw budget.Full();
        }

        /// <summary>For bytes that come in pieces, and from several threads.</summary>
        /// <inheritdoc cref="GrowTo"/>
        public void Add(long bytes)
        {
            lock (budget._gate)
                GrowTo(_added += bytes);
        }

        public void Dispose() => budget.Add(caller, -Interlocked.Exchange(ref _counted, 0));
    }
}
