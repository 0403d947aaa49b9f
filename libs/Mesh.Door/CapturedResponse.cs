using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http.Features;

namespace Mesh.Door;

/// <summary>Takes the place of a request's response until it is disposed, so that the door can add the router's answer to the home's.</summary>
internal sealed class CapturedResponse(HttpContext context) : HttpResponseFeature, IAsyncDisposable
{
    private readonly IHttpResponseFeature _head = context.Features.GetRequiredFeature<IHttpResponseFeature>();
    private readonly IHttpResponseBodyFeature _body = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
    private readonly Pipe _pipe = new();
    private Task _writing = Task.CompletedTask;

    /// <summary>The router sets the type just before it writes the first byte.</summary>
    public override bool HasStarted => Headers.ContentType.Count > 0;

    public override void OnCompleted(Func<object, Task> callback, object state) => _head.OnCompleted(callback, state);

    /// <summary>Returns at the first byte. A failure of the router is an <see cref="IOException"/>, here or in the content.</summary>
    public async Task<HttpResponseMessage> StartAsync(Func<Task> answer, CancellationToken cancellationToken)
    {
        _writing = WriteAsync(answer);
        _pipe.Reader.AdvanceTo((await _pipe.Reader.ReadAsync(cancellationToken)).Buffer.Start);
        var content = new StreamContent(_pipe.Reader.AsStream());
        content.Headers.TryAddWithoutValidation("Content-Type", Headers.ContentType.ToString());
        return new((HttpStatusCode)StatusCode) { Content = content };
    }

    public async ValueTask DisposeAsync()
    {
        await _pipe.Reader.CompleteAsync();
        await _writing;
        context.Features.Set(_head);
        context.Features.Set(_body);
    }

    private async Task WriteAsync(Func<Task> answer)
    {
        context.Features.Set<IHttpResponseFeature>(this);
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(_pipe.Writer.AsStream()));
        try
        {
            await answer();
            await context.Response.CompleteAsync();
            await _pipe.Writer.CompleteAsync();
        }
        catch (Exception fault)
        {
            await _pipe.Writer.CompleteAsync(new IOException("The local router has failed.", fault));
        }
    }
}
