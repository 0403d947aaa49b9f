using Router.Api;
using Router.Api.Features.Audits;
using Router.Api.Http.Security;
using Router.Api.Workers;
using ServiceDefaults;

if (KeyCommand.IsMeant(args))
    return KeyCommand.Run(args, System.Console.Out, System.Console.Error);
if (args is [TokenizerTrial.Command, var file])
    return TokenizerTrial.Run(file);

return await Service.RunAsync(args, builder =>
{
    builder.AddExperts();
    builder.Services.AddAudits();
    builder.AddRouterApi();
}, app => app.MapRouterApi());
