namespace Mesh.Governance.Http.Doors;

/// <summary>Sends a request to the first server that takes the connection. A request that may have arrived is never sent again.</summary>
/// <param name="servers">Asked for each request, since they may change.</param>
public sealed class FailoverHandler(Func<IEnumerable<Uri>> servers, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>It goes first, because a silent server costs seconds each time.</summary>
    private volatile Uri? _answered;

    public IEnumerable<Uri> Servers => servers();

    public void Prefer(Uri server) => _answered = server;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var target = request.RequestUri!.PathAndQuery;
        Exception? last = null;
        foreach (var server in servers().OrderBy(server => server != _answered))
            try
            {
                request.RequestUri = new(server, target);
                var response = await base.SendAsync(request, cancellationToken);
                _answered = server;
                return response;
            }
            catch (Exception fault) when (!cancellationToken.IsCancellationRequested && IsOfConnecting(fault))
            {
                last = fault;
            }
        throw new HttpRequestException(HttpRequestError.ConnectionError, "No server takes the connection.", last);
    }

    private static bool IsOfConnecting(Exception fault) => fault is OperationCanceledException { InnerException: TimeoutException }
        or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError };
}
