using Mesh.Features.Detached;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Router.Api.Detached;

internal static class DetachedServices
{
    public static void AddDetachedAnswers(this IServiceCollection services)
    {
        services.TryAddSingleton(provider => LimitsOf(provider.GetRequiredService<IOptions<RouterOptions>>().Value));
        services.AddSingleton<AnswerStore>().AddSingleton<OwnAnswers>().AddHostedService(provider => provider.GetRequiredService<OwnAnswers>());
        services.AddSingleton<AnswerStarter>();
        services.AddSingleton<DetachedAnswers>().AddSingleton<AnswerSender>().AddSingleton<IUserData, AnswerData>();
        services.AddSingleton<IAnswerData, AnswerData>();
    }

    /// <summary>Events must not outlive the response that they spell out.</summary>
    private static AnswerLimits LimitsOf(RouterOptions options)
    {
        var usual = new AnswerLimits();
        return options.ResponseTtl < usual.Retention ? usual with { Retention = options.ResponseTtl } : usual;
    }
}
