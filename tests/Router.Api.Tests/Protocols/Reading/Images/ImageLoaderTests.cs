using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Features.Images;
using Mesh.Store.Settings;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Http.Json;

namespace Router.Api.Tests.Protocols.Reading.Images;

public sealed class ImageLoaderTests
{
    private static readonly byte[] Picture = TestImages.Noise(256);

    private readonly FakeTimeProvider _time = new();
    private Action<long>? _reserve;
    private readonly List<string> _hosts = [];
    private int _requests;

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public async Task Base64_is_read_as_people_send_it(int moreBytes)
    {
        byte[] file = [.. Picture, .. new byte[moreBytes]];
        var plain = Convert.ToBase64String(file);
        string[] forms =
        [
            plain, $"DATA:text/plain;charset=utf-8;base64, {plain}\n", Convert.ToBase64String(file, Base64FormattingOptions.InsertLineBreaks),
            plain.TrimEnd('=').Replace('+', '-').Replace('/', '_'),
        ];
        Assert.All(await LoadAsync([.. forms.Select(Sent)]), loaded => Assert.Equal(new ImageFile(file).Hash, loaded.Hash));
    }

    [Theory]
    [InlineData("", "empty"), InlineData("secret.png", "not valid base64"), InlineData("AAAAA", "not valid base64"), InlineData("AA==AAAA", "not valid base64")]
    [InlineData("data:image/png,secret", "data URL"), InlineData("aGVsbG8gd29ybGQ=", "PNG"), InlineData("blob:secret", "neither http nor https")]
    public async Task What_is_no_image_is_refused_with_its_field_and_the_cause(string text, string cause) => Assert.Contains(cause, await RefusalAsync(Sent(text)));

    [Fact]
    public async Task The_limits_are_checked_before_base64_is_decoded()
    {
        Assert.Contains("48 MiB", await RefusalAsync(new SentImage("field", new byte[(ImageLimits.Bytes / 3 * 4) + 4])));
        var full = new SentImage("other", default) { File = new(new byte[ImageLimits.Bytes]) };
        Assert.Contains("96 MiB", await RefusalAsync(full, full, Sent("????")));
        Assert.Contains("256", await RefusalAsync([.. Enumerable.Repeat(Sent("????"), ImageLimits.Count + 1)]));
    }

    [Fact]
    public async Task A_URL_is_fetched_only_from_a_listed_host_and_only_once_and_leaves_no_trace()
    {
        var traced = new ConcurrentBag<string?>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "System.Net.Http",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity => traced.Add(activity.GetTagItem("url.full") as string),
        };
        ActivitySource.AddActivityListener(listener);
        await using var server = await ServeAsync(isListed: false);
        var image = Sent($"{server.Urls.First()}/secret/moved?to=picture");
        Assert.Contains("Mesh__Router__ImageHosts", await RefusalAsync(image));
        Assert.Equal(0, _requests);
        _hosts.Add(new Uri(server.Urls.First()).Authority);
        Assert.Equal(Picture, (await LoadAsync(image))[0].Bytes.ToArray());
        await LoadAsync(image);
        Assert.Equal(2, _requests);
        Assert.DoesNotContain(traced, url => url?.Contains("/secret/") == true);
    }

    [Fact]
    public async Task A_redirect_to_a_host_that_is_not_listed_is_not_followed()
    {
        await using WebApplication listed = await ServeAsync(), other = await ServeAsync(isListed: false);
        Assert.Contains("redirects to has a host", await RefusalAsync(Sent($"{listed.Urls.First()}/secret/moved?to={other.Urls.First()}/secret/picture")));
        Assert.Equal(1, _requests);
    }

    [Theory, InlineData("missing", "status 404"), InlineData("loop", "more than 5 times"), InlineData("endless", "48 MiB"), InlineData("cut", "broke off")]
    public async Task A_download_that_fails_is_told_without_its_URL(string path, string cause)
    {
        await using var server = await ServeAsync();
        Assert.Contains(cause, await RefusalAsync(Sent($"{server.Urls.First()}/secret/{path}")));
    }

    [Fact]
    public async Task A_download_has_a_deadline()
    {
        await using var server = await ServeAsync();
        var refusal = RefusalAsync(Sent($"{server.Urls.First()}/secret/silent"));
        await Signals.UntilAsync(() => _requests == 1, "the server is asked");
        _time.Advance(ImageLoader.Timeout);
        Assert.Contains("60 seconds", await refusal);
    }

    [Fact]
    public async Task A_download_counts_against_the_budget_of_bodies()
    {
        await using var server = await ServeAsync();
        _reserve = new BodyBudget.Share(new(1), "").Add;
        Assert.Equal(ErrorKind.Busy, (await Assert.ThrowsAsync<ApiException>(() => LoadAsync(Sent($"{server.Urls.First()}/secret/picture")))).Kind);
    }

    [Theory]
    [InlineData("a.test", "https://A.test/x", true), InlineData("a.test", "http://a.test:81/", false), InlineData("a.test:443", "https://a.test/", true)]
    [InlineData("a.test", "http://a.test@b.test/", false), InlineData("a.test", "http://b.a.test/", false), InlineData("*.a.test", "http://b.a.test/", true)]
    [InlineData("*.a.test", "http://ba.test/", false), InlineData("[::1]", "https://[::1]/", true), InlineData("*", "", null), InlineData("https://a.test", "", null)]
    public void A_listed_host_is_a_name_with_its_usual_ports_or_with_one_port(string entry, string url, bool? matches) =>
        Assert.Equal(matches, ImageHost.Parse(entry)?.Matches(new(url)));

    [Fact]
    public async Task Over_the_limit_the_oldest_images_of_a_history_are_left_out()
    {
        using var fetcher = new ImageFetcher(Options.Create(new RouterOptions()));
        var image = new ImagePart(Sent(Convert.ToBase64String(Picture)), 0, 0);
        var loaded = await new ImageLoader(fetcher, null!, _time).LoadAsync([.. Enumerable.Repeat(image, ImageLimits.Count + 2)], null, default);
        Assert.Equal([0, 1], loaded.Index().Where(one => one.Item.File is null).Select(one => one.Index));
    }

    private static ImageSource Sent(string text) => SentImage.Of(JsonSerializer.SerializeToElement(text), "field");

    private async Task<IReadOnlyList<ImageFile>> LoadAsync(params ImageSource[] sources)
    {
        using var fetcher = new ImageFetcher(Options.Create(new RouterOptions { ImageHosts = _hosts }));
        ImagePart[] asked = [.. sources.Select(source => new ImagePart(source, 0, 0) { IsInQuestion = true })];
        return [.. (await new ImageLoader(fetcher, null!, _time).LoadAsync(asked, _reserve, default)).Select(image => image.File!)];
    }

    private async Task<string> RefusalAsync(params ImageSource[] sources)
    {
        var refusal = await Assert.ThrowsAsync<ApiException>(() => LoadAsync(sources));
        Assert.Equal((ErrorKind.Invalid, "invalid_image", "field"), (refusal.Kind, refusal.Code, refusal.Parameter));
        Assert.DoesNotContain("secret", refusal.Message);
        return refusal.Message;
    }

    private async Task<WebApplication> ServeAsync(bool isListed = true)
    {
        var app = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None"]).Build();
        app.Use((context, next) =>
        {
            Interlocked.Increment(ref _requests);
            Signals.Raise();
            return next(context);
        });
        app.MapGet("/secret/picture", () => Results.Bytes(Picture));
        app.MapGet("/secret/moved", (string to) => Results.Redirect(to));
        app.MapGet("/secret/loop", () => Results.Redirect("loop"));
        app.MapGet("/secret/cut", (HttpContext context) => context.Abort());
        app.MapGet("/secret/silent", (CancellationToken left) => Task.Delay(Timeout.Infinite, left));
        app.MapGet("/secret/endless", async context =>
        {
            while (true)
                await context.Response.Body.WriteAsync(Picture, context.RequestAborted);
        });
        await app.StartAsync();
        if (isListed)
            _hosts.Add(new Uri(app.Urls.First()).Authority);
        return app;
    }
}
