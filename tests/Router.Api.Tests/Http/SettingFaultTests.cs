using Mesh.Contracts.Settings;
using Mesh.Ensemble;
using Mesh.Features.Audits;
using Mesh.Store.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Router.Api.Tests.Http;

public sealed class SettingFaultTests
{
    [Theory]
    [InlineData("Mesh:Ensemble:EvidenceWeight", "0,7", "Mesh__Ensemble__EvidenceWeight is '0,7'; it must be a number such as 0.7; write 0.7.")]
    [InlineData("Mesh:Ensemble:K", "three", "Mesh__Ensemble__K is 'three'; it must be a whole number.")]
    [InlineData("Mesh:Router:QueueTimeout", "soon", "Mesh__Router__QueueTimeout is 'soon'; it must be a length of time such as 00:01:30.")]
    [InlineData("Mesh:Router:ObserveTexts", "maybe", "Mesh__Router__ObserveTexts is 'maybe'; it must be true or false.")]
    [InlineData("Mesh:Transport", "pigeon", "Mesh__Transport is 'pigeon'; it must be one of Direct, Actor.")]
    [InlineData("Mesh:WatchInterval", "01:00:00", "WatchInterval must be between 00:00:00.0500000 and 00:01:00.")]
    [InlineData("Mesh:Router:MaxQueued", "-1", "Mesh:Router:MaxQueued must be 0 or more.")]
    [InlineData("Mesh:Fieldprint:ReferenceKeepAlive", "long", "Mesh__Fieldprint__ReferenceKeepAlive is 'long'; it must be a length of time such as 00:01:30.")]
    [InlineData("Mesh:Fieldprint:ReferenceKeepAlive", "02:00:00", "ReferenceKeepAlive must be between 00:00:00 and 01:00:00.")]
    public void A_wrong_setting_is_named_with_what_is_allowed(string setting, string value, string message)
    {
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection([new(setting, value)]).Build());
        services.AddOptions<EnsembleOptions>().BindConfiguration("Mesh:Ensemble");
        services.AddOptions<RouterOptions>().BindConfiguration(RouterOptions.Section);
        services.AddSingleton<IValidateOptions<RouterOptions>, ValidateRouterOptions>();
        services.AddOptions<RegistryOptions>().BindConfiguration(RegistryOptions.Section).ValidateDataAnnotations();
        services.AddOptions<FieldprintOptions>().BindConfiguration(FieldprintOptions.Section).ValidateDataAnnotations();
        using var provider = services.BuildServiceProvider();
        var fault = Assert.ThrowsAny<Exception>(() => (
            provider.GetRequiredService<IOptions<EnsembleOptions>>().Value, provider.GetRequiredService<IOptions<RouterOptions>>().Value,
            provider.GetRequiredService<IOptions<RegistryOptions>>().Value, provider.GetRequiredService<IOptions<FieldprintOptions>>().Value));
        Assert.Equal([message], SettingFault.Lines(fault));
    }

    [Fact]
    public void Every_fault_has_a_line()
    {
        Assert.Equal(["a", "b"], SettingFault.Lines(new OptionsValidationException("", typeof(RouterOptions), ["a", "b"])));
        Assert.Equal(["a", "b"], SettingFault.Lines(new SettingException("a\r\nb")));
    }

    [Fact]
    public void What_may_go_away_by_itself_is_no_fault_of_a_setting()
    {
        Assert.True(SettingFault.MayPass(new IOException("address already in use")));
        Assert.False(SettingFault.MayPass(new UnauthorizedAccessException()));
        Assert.Null(SettingFault.Lines(new InvalidOperationException("The sidecar is not there.")));
    }
}
