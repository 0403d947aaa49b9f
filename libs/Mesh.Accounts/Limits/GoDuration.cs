namespace Mesh.Accounts.Limits;

public static class GoDuration
{
    /// <summary>As Go writes it, which OpenAI's headers follow: <c>1s</c>, <c>6m0s</c>, <c>2h0m5s</c>. It is rounded up.</summary>
    public static string Of(TimeSpan time) => (long)Math.Ceiling(time.TotalSeconds) switch
    {
        >= 3600 and var all => $"{all / 3600}h{all / 60 % 60}m{all % 60}s",
        >= 60 and var all => $"{all / 60}m{all % 60}s",
        var all => $"{all}s",
    };
}
