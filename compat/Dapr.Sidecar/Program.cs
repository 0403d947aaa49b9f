using Dapr.Sidecar.Hosting;

if (args.Any(a => a is "--help" or "-h"))
{
    Console.WriteLine(SidecarOptions.Help);
    return 0;
}
return await SidecarProgram.RunAsync(args, Console.Error.WriteLine);
